import { calculateOrderTotal, getOrderPayment, type LoggedOrder, type OrderData, wasPaid } from '@bazaar/contract'

// Users' integrations may read an order's payment from its `data`, so the payment is mirrored there.

type MirroredOrder = Pick<LoggedOrder, 'key' | 'state' | 'paid' | 'lines' | 'extras' | 'data' | 'payment'>

/** The fields of `data` that describe the order's payment. */
export function toPaymentData(order: MirroredOrder): OrderData {
  const payment = getOrderPayment(order)
  if (payment === null) return {}

  const { sessionId, status, intentId, withdrawnAt, emailStatus, dispute, amount, currency = '' } = payment
  const isPaid = status === 'paid' && wasPaid(order)
  const isAmountDifferent = isPaid && amount !== undefined && amount !== calculateOrderTotal(order)

  return {
    page: sessionId,
    ...(status === 'paid' && { payment: intentId ?? 'none' }),
    ...(isAmountDifferent && { took: `${amount} ${currency.toUpperCase()}`.trim() }),
    ...(withdrawnAt !== undefined && { withdrawn: withdrawnAt }),
    ...(emailStatus !== undefined && emailStatus !== 'pending' && { mail: emailStatus }),
    ...(dispute !== undefined && { dispute: dispute.reason }),
  }
}

/** The change to `data` that mirrors a change of the payment. What a client wrote stays until that part changes. */
export function diffPaymentData(before: MirroredOrder, after: MirroredOrder): Record<string, string | null> {
  const oldFields = toPaymentData(before)
  const newFields = toPaymentData(after)
  const changedFields = Object.entries(newFields).filter(
    ([name, value]) => value !== oldFields[name] && value !== before.data?.[name],
  )

  const isDisputeClosed = oldFields.dispute !== undefined && newFields.dispute === undefined
  const removesDispute = isDisputeClosed && before.data?.dispute !== undefined
  return { ...Object.fromEntries(changedFields), ...(removesDispute && { dispute: null }) }
}

/** The fields of `data` that count toward its limits. */
export function omitPaymentData(data: OrderData, order: MirroredOrder): OrderData {
  const mirrored = toPaymentData(order)
  return Object.fromEntries(Object.entries(data).filter(([name, value]) => mirrored[name] !== value))
}
