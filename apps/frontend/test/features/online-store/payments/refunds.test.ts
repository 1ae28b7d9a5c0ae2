import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { Refunds, type RefundsDeps } from '../../../../src/features/online-store/payments/refunds.ts'
import { createClock } from '../../../fixtures/instant-clock.ts'

t.test("an unexpected error while a refund is sent is logged, and doesn't end the process", async t => {
  const warnings: string[] = []
  const order = { number: 7, payment: { refundRequest: { total: 5 } } }
  const refunds = new Refunds({
    account: { stripe: {} },
    orders: { findWithPayment: async () => order },
    settler: { update: async () => order, settle: () => Promise.reject(new TypeError('oops')) },
    isJobRunner: () => true,
    clock: createClock(),
    warn: (message: string) => warnings.push(message),
  } as unknown as RefundsDeps)

  await t.rejects(refunds.request({ number: 7, total: 5, cancel: false, release: false, by: undefined }), {
    reason: 'PAYMENT_DOWN',
  })
  assertShape(t, warnings, [/^couldn't update order 7: TypeError: oops/])
})
