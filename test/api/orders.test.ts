import t from 'tap'
import { runOrderScenarios } from '../support/scenarios/orders.ts'

await runOrderScenarios(t)
