import t from 'tap'
import { compareWithModel } from '../support/order-model/run.ts'

t.test('the shop agrees with an independent model in a run that reaches every error', async t => {
  await compareWithModel(t, { seed: 5 })
})
