import t from 'tap'
import { compareWithModel } from '../support/order-model/run.ts'

t.test('the shop agrees with an independent model of orders and stock', t => compareWithModel(t, 1))
