import type { Payment } from '@bazaar/contract'
import { isCharge } from '@bazaar/contract/rules/order-status'
import { t } from '../../shared/i18n.ts'
import { paymentMethodLabels } from '../orders/model/order-helpers.ts'
import { sumPayments } from '../sales/sales-report.ts'
import { formatCurrency } from '../state/format.ts'
import { isParseError, parsePriceInput } from '../ui/number-input.ts'

/** `input` is the cash received, as typed. If it's empty, the customer has paid the exact amount. */
export function calculateChange(total: number, input: string): { change: number; isEnough: boolean; message: string } {
  const tendered = input.trim() === '' ? total : parsePriceInput(input)
  if (isParseError(tendered)) return { change: 0, isEnough: false, message: tendered }

  const change = tendered - total
  const isEnough = change >= 0
  const message = isEnough
    ? t('Change due: {amount}', { amount: formatCurrency(change) })
    : t('{amount} short', { amount: formatCurrency(-change) })
  return { change, isEnough, message }
}

type Tally = { count: number; amount: number }
export type MethodSummary = { label: string; total: number; sales: Tally; refunds: Tally }

/** `other` covers the payments that are neither online nor marked as cash or card. They aren't part of `total`. */
type CloseOut = { methods: MethodSummary[]; total: number; other: Tally }

export function calculateCloseOut(payments: readonly Payment[]): CloseOut {
  const inPerson = payments.filter(({ payment = '' }) => paymentMethodLabels.has(payment))
  const other = payments.filter(({ payment = '', isOnline }) => !isOnline && !paymentMethodLabels.has(payment))

  const methods = Array.from(paymentMethodLabels, ([method, label]) => {
    const rows = inPerson.filter(({ payment }) => payment === method)
    const refunds = rows.filter(row => !isCharge(row))
    return { label, total: sumPayments(rows), sales: tally(rows.filter(isCharge)), refunds: tally(refunds) }
  })
  return { methods, total: sumPayments(inPerson), other: tally(other) }
}

const tally = (payments: readonly Payment[]): Tally => ({ count: payments.length, amount: sumPayments(payments) })
