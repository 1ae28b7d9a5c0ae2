import type { OrderWithBuyer } from '@bazaar/contract'
import { maxOrdersPerPage } from '@bazaar/contract/api/limits'
import { getSaleTime } from '@bazaar/contract/rules/order-status'
import { getReplacedNumber } from '@bazaar/contract/rules/replacements'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { escapeSpreadsheetText, formatCsv } from '@bazaar/products'
import { t } from '../../../shared/i18n.ts'
import { decimalSeparator, formatTimeOfDay, toShopDate } from '../../state/format.ts'
import { today } from '../../state/time-zone.ts'
import { downloadCsv } from '../../ui/download.ts'
import { describeAwaitedItems, getExchangedStates, groupReplacements, summarizeKeptItems } from './item-states.ts'
import { getCustomerNumber } from './order-helpers.ts'
import { fetchReplacementsFor } from './order-lookup.ts'
import { fetchOrderPage, newestCursor, type OrderListFilter, showsAwaitingReturn } from './order-query.ts'
import { getOrderStatus } from './order-status.ts'
import { wasPaid } from './refund-plan.ts'

type Column = readonly [heading: string, getValue: (order: OrderWithBuyer) => string | number | null | undefined]

/** The sales report leaves out void orders, so their money counts as 0 here too. */
const inReports = (getAmount: Column[1]) => (order: OrderWithBuyer) => (getVoidReason(order) ? 0 : getAmount(order))

const listColumns = (describeItems: (order: OrderWithBuyer) => string): readonly Column[] => [
  [t('Order'), ({ number }) => number],
  [t('Date'), ({ createdAt }) => toShopDate(createdAt)],
  [t('Time'), ({ createdAt }) => formatTimeOfDay(createdAt)],
  [t('Status'), order => getOrderStatus(order).label],
  [t('Name'), ({ buyer }) => buyer?.name],
  [t('Email'), ({ buyer }) => buyer?.email],
  [t('Phone'), ({ buyer }) => buyer?.phone],
  [t('Address'), ({ buyer }) => buyer?.address?.line1],
  [t('Address line 2'), ({ buyer }) => buyer?.address?.line2],
  [t('Postal code'), ({ buyer }) => buyer?.address?.postal_code],
  [t('City'), ({ buyer }) => buyer?.address?.city],
  [t('State or province'), ({ buyer }) => buyer?.address?.state],
  [t('Country'), ({ buyer }) => buyer?.address?.country],
  [t('Items'), describeItems],
  [t('Total'), ({ type, total }) => (type === 'sell' ? -total : total)],
  [t('Refunded'), inReports(({ refunded = 0 }) => refunded)],
  [t('Currency'), ({ currency }) => currency],
  [t('Carrier'), ({ tracking }) => tracking?.carrier],
  [t('Tracking number'), ({ tracking }) => tracking?.number],
]

/** Most shops never fill these, so they appear only if an exported order does. */
const optionalColumns: readonly Column[] = [
  [t('Reference'), ({ reference }) => reference],
  [t('Customer number'), getCustomerNumber],
  [t('Test'), order => (order.payment?.isTest || getVoidReason(order) ? t('Test') : '')],
  [t('Paid by'), ({ payerName }) => payerName],
]

/** Like the total, the tax is before refunds. It follows them, because spreadsheets rely on the columns' places. */
const taxColumn: Column = [t('Tax'), inReports(({ payment }) => payment?.tax)]

/** When the Register took the money, if that's known. A sale that was made offline is recorded later. */
const saleTimeColumns: readonly Column[] = [
  [t('Sale date'), order => toShopDate(getSaleTime(order) ?? null)],
  [t('Sale time'), order => formatTimeOfDay(getSaleTime(order) ?? null)],
]

const replacesColumn: Column = [t('Replacement for'), getReplacedNumber]

/** Paid, less the refunds and the lost disputes, adds up to the sales report's net payments. */
const paymentColumns: readonly Column[] = [
  [t('Paid'), inReports(getPaidAmount)],
  [t('Paid at'), formatPaidAt],
  [t('Lost disputes'), inReports(({ payment }) => payment?.chargedBack ?? 0)],
]

function getPaidAmount(order: OrderWithBuyer): number {
  if (order.type === 'sell') return 0

  // An order that was never placed has money only if Stripe's payment came too late.
  return wasPaid(order) ? order.total : (order.payment?.amount ?? 0)
}

function formatPaidAt({ type, paidAt, replaces }: OrderWithBuyer): string {
  return !paidAt || type === 'sell' || replaces ? '' : `${toShopDate(paidAt)} ${formatTimeOfDay(paidAt)}`
}

/** Downloads every order that matches the query, including those that the list hasn't loaded. */
export async function exportOrders(query: OrderListFilter): Promise<void> {
  const ordersByNumber = new Map<number, OrderWithBuyer>()

  for (let cursor: number | null = newestCursor; cursor !== null;) {
    const { data, next } = await fetchOrderPage(query, cursor, maxOrdersPerPage)
    for (const order of data) ordersByNumber.set(order.number, order)
    cursor = next
  }

  const orders = [...ordersByNumber.values()]
  const describeAwaited = (order: OrderWithBuyer) => (showsAwaitingReturn(query) ? describeAwaitedItems(order) : null)

  // The filter may leave out an order's replacements, and its row must be the same whatever the filter is.
  const replacements = groupReplacements(await fetchReplacementsFor(orders.filter(order => !describeAwaited(order))))
  const columns = listColumns(
    order => describeAwaited(order) ?? summarizeKeptItems(order, getExchangedStates(order, replacements)),
  )

  const isUsed = ([, getValue]: Column) => orders.some(getValue)
  const usedColumns = [...columns, ...optionalColumns.filter(isUsed), taxColumn, ...saleTimeColumns.filter(isUsed)]
  if (isUsed(replacesColumn)) usedColumns.push(replacesColumn)
  usedColumns.push(...paymentColumns)
  const rows = orders.map(order => toRow(order, usedColumns))
  const headings = usedColumns.map(([heading]) => heading)
  downloadCsv(`orders-${today.peek()}.csv`, formatCsv([headings, ...rows], decimalSeparator))
}

function toRow(order: OrderWithBuyer, usedColumns: readonly Column[]): (string | number)[] {
  return usedColumns.map(([heading, getValue]) => {
    const value = getValue(order) ?? ''
    const isOwnFormat = typeof value === 'number' || /^(\d{4}-\d\d-\d\d ?)?(\d\d?:\d\d(\s[AP]M)?)?$/.test(value)

    // Digits can't be a formula, and an apostrophe before them would end up on labels.
    const isPostalCode = heading === t('Postal code') && /^\d[\d -]*$/.test(String(value))
    return isOwnFormat || isPostalCode ? value : escapeSpreadsheetText(value)
  })
}
