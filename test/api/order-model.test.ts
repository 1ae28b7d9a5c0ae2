import t from 'tap'
import { compareWithModel } from '../support/order-model/run.ts'

t.test('the shop agrees with an independent model of orders and stock', async t => {
  await compareWithModel(t, { seed: 3, stepCount: 150 })
})
