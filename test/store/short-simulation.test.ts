import t from 'tap'
import { simulateTrade } from '../support/payment-simulation/runs.ts'

// The quick tier's share of simulation.test.ts. It has none of the incidents, such as a restore.

t.test('a week of trade', async t => {
  const { shopAmounts, stripeAmounts, problems } = await simulateTrade(2, 7, 'coarse', { incidents: [] })

  t.ok(stripeAmounts.charged > 0, 'the shop has sold something')
  t.strictSame(shopAmounts, stripeAmounts, "the sales report has Stripe's amounts, to the cent")
  t.strictSame(problems, [], 'nothing is oversold, no refund is too high or lost, and every alert has a cause')
})
