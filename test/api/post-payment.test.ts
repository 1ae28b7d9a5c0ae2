import t from 'tap'
import { runPostPaymentScenarios } from '../support/scenarios/post-payment.ts'

await runPostPaymentScenarios(t)
