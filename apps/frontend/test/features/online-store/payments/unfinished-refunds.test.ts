import t from 'tap'
import { sumUnfinishedRefunds } from '../../../../src/features/online-store/payments/refund-settlement.ts'

const hourMs = 3_600_000

/** For a canceled order of 29, of which 10 have been refunded. */
function sumWith(payment: object, now = hourMs): number {
  const order = { state: 'cancelled', lines: [{ price: 29, quantity: 1, returned: 0 }], refunded: 10 }
  return sumUnfinishedRefunds({ ...order, payment: { amount: 29, refunded: 10, ...payment } } as never, now)
}

t.test('a refund is unfinished from its request until it succeeds or fails', async t => {
  const refundAttempt = { id: 'a', amount: 19, since: 0 }

  t.equal(sumWith({}), 0)
  t.equal(sumWith({ refundRequest: { total: 29 } }), 19)
  t.equal(sumWith({ refundAttempt }), 19)
  t.equal(sumWith({ pendingRefunds: 19 }), 19)
  t.equal(sumWith({ pendingRefunds: 4, refundRequest: { total: 20 } }), 10)
  t.equal(sumWith({ failedRefund: { total: 29, reason: 'declined', since: 0 } }), 0)
  t.equal(sumWith({ refundRequest: { total: 29 }, chargedBack: 19 }), 0, 'nothing is left after a lost dispute')
  t.equal(sumWith({ refundAttempt }, 24 * hourMs), 0, "the shop doesn't send a day-old attempt again")
})
