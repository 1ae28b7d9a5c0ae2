import t from 'tap'
import { toDispute } from '../../../../src/features/online-store/stripe/convert.ts'

const dispute = { status: 'lost', amount: 2900, currency: 'eur', created: 1 }
const move = (amount: number, currency = 'eur', exchange_rate: number | null = null) => ({
  amount,
  currency,
  exchange_rate,
})

t.test('a lost dispute counts only what Stripe kept, in the currency of the payment', async t => {
  for (const [transactions, lost] of [
    [[], 2900],
    [[move(-2900)], 2900],
    [[move(-2900), move(1000)], 1900],
    [[move(-2900), move(2900)], 0],
    [[move(-3190, 'usd', 1.1), move(1200, 'usd', 1.2)], 1900],
    [[move(-5800, 'usd'), move(2000, 'usd')], 1900],
  ] as const) {
    t.equal(toDispute({ ...dispute, balance_transactions: transactions } as never).amount, lost)
  }
})

t.test("rounding in the account's currency leaves nothing of a dispute that is wholly lost", async t => {
  // Stripe takes 26.27 EUR for 299.00 SEK, and that converts back to 298.96 SEK.
  const withdrawal = move(-2627, 'eur', 0.08787)
  const lost = { ...dispute, amount: 29_900, currency: 'sek', balance_transactions: [withdrawal] }
  t.equal(toDispute(lost as never).amount, 29_900)
})
