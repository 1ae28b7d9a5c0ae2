import {
  calculateOrderTotal,
  chooseLanguage,
  createMoneyFormatter,
  type EmailKind,
  fromLoggedTracking,
  getTrackingUrl,
  type ItemUnits,
  type Language,
  type LoggedOrder,
  languages,
  type OrderTerms,
  sumAmounts,
} from '@bazaar/contract'
import { formatAddressLines } from '@bazaar/contract/rules/address'
import { listItemStates, listUnits } from '@bazaar/contract/rules/item-states'
import { hasOpenWithdrawal, isPartlyWithdrawn, isPickup, listWithdrawals } from '@bazaar/contract/rules/order-status'
import { chooseCurrencyDisplay, followsEuRules } from '@bazaar/contract/store/region'
import { translatePageTitles, translateTitle } from '@bazaar/contract/store/standard-titles'
import { formatTaxNote, resolveTaxNote, type TaxSettings } from '@bazaar/contract/store/tax-note'
import type { BuyerRecord } from '../../../../orders/buyers/buyer-entry.ts'
import { getMethodTitle, getOrderTerms } from '../../checkout/order-terms.ts'
import { describeWithdrawals } from '../../checkout/withdrawals.ts'
import { getPolicyLinks } from '../../settings/policy-links.ts'
import type { StoreSettings } from '../../storage/stored-settings.ts'
import type { NeedsShipping } from '../outbox/email-rules.ts'
import type { EmailedOrder } from '../outbox/emailed-order.ts'
import type { OutboxEmail } from '../outbox/outbox.ts'
import { wordings } from './languages/index.ts'
import type { EmailOpening, Wording } from './languages/wording.ts'
import type { Block, EmailDocument, EmailLink } from './layout.ts'

export type EmailBuyer = Pick<
  BuyerRecord,
  'buyer' | 'payerName' | 'language' | 'orderUrl' | 'terms' | 'withdrawalName' | 'withdrawnItems' | 'messages'
>

export interface BuyerEmailInput {
  readonly kind: EmailKind
  readonly refund?: OutboxEmail['refund']
  readonly messageText?: string | undefined
  readonly order: EmailedOrder
  /** Only a refund's email needs them. */
  readonly replacements?: readonly LoggedOrder[]
  readonly record: EmailBuyer
  /** The shop's public URL. Without one, links are relative to the buyer's order page. */
  readonly shopUrl?: string | undefined
  readonly settings: Pick<StoreSettings, 'name' | 'pages' | 'delivery'> & TaxSettings
  readonly currency: string
  readonly timeZone: string
  /** Returns the path of a product's image, relative to the storefront. */
  readonly getImagePath: (productName: string) => string | undefined
  readonly needsShipping: NeedsShipping
}

interface Context extends BuyerEmailInput {
  /** The order's own terms replace today's. */
  readonly settings: BuyerEmailInput['settings'] & OrderTerms
  readonly language: Language
  readonly wording: Wording
  readonly formatMoney: (amount: number) => string
}

/** What each kind of email shows below its first paragraph. */
const bodies: Record<EmailKind, (context: Context) => Block[]> = {
  received: describePurchase,
  'payment-failed': context => [listItems(context, context.wording.labels.orderSummary, 'ordered')],
  confirmation: describePurchase,
  shipped: context => [
    ...describeTracking(context),
    listItems(context, context.wording.labels.itemsShipped, 'packed'),
    ...describeDelivery(context),
  ],
  pickup: context => [
    ...linkToOrder(context),
    listItems(context, context.wording.labels.orderSummary, 'remaining'),
    ...describeDelivery(context),
  ],
  refunded: context => [...describeRefund(context), ...listRefundedItems(context), ...linkToOrder(context)],
  canceled: context => [
    ...describePendingRefund(context),
    ...linkToOrder(context),
    listItems(context, context.wording.labels.orderSummary, 'ordered'),
  ],
  withdrawal: context => [
    ...listWithdrawnItems(context),
    ...describeNextSteps(context),
    ...linkToOrder(context),
    ...summarizeOrder(context),
  ],
  message: context => [{ type: 'paragraph', text: context.messageText ?? '' }, ...linkToOrder(context)],
}

/** Writes an email to a buyer, in the language that they chose in the storefront. */
export function createBuyerEmail(input: BuyerEmailInput): EmailDocument {
  const { kind, order, record, currency } = input
  const storeSettings = { ...input.settings, currency }
  const settings = { ...storeSettings, ...getOrderTerms(order, record, storeSettings) }
  const language = chooseLanguage(record.language)
  const wording = wordings[language]
  const currencyDisplay = chooseCurrencyDisplay(currency, [record.buyer?.address?.country])
  const money = createMoneyFormatter(language, currency, { currencyDisplay })
  const context: Context = { ...input, settings, language, wording, formatMoney: amount => money.format(amount) }

  const { heading } = getOpening(context)
  const subject = wording.subject(heading, order.replacedNumber ?? order.number)
  // An email about a test order says so in its subject and its text.
  const { isTest } = order.payment
  const testNotice: Block[] = isTest ? [{ type: 'notice', text: wording.testNotice }] : []
  const isContractual = kind === 'received' || kind === 'confirmation' || kind === 'withdrawal'

  return {
    language,
    subject: isTest ? `${wording.testPrefix} ${subject}` : subject,
    heading,
    blocks: [
      ...testNotice,
      ...introduce(context),
      ...bodies[kind](context),
      { type: 'paragraph', text: wording.questions },
    ],
    footerLinks: createFooterLinks(context),
    policies: isContractual ? translatePageTitles(settings.pages, language) : [],
  }
}

function getOpening({ kind, order, wording }: Context): EmailOpening {
  return order.replacedNumber === undefined ? wording.emails[kind] : wording.replacementShipped
}

/** A replacement's own number is never shown, because the withdrawal form knows only the original's. */
function introduce(context: Context): Block[] {
  const { kind, order, record, refund, settings, timeZone, language, wording, formatMoney } = context
  const { number, created, updated, payment } = order
  const withdrawnAt = new Date(listWithdrawals(payment).at(-1)?.at ?? updated)
  const name = (kind === 'withdrawal' && record.withdrawalName) || record.payerName || record.buyer?.name || ''

  const facts = {
    number: order.replacedNumber ?? number,
    storeName: settings.name,
    orderDate: new Date(created).toLocaleDateString(language, { dateStyle: 'long', timeZone }),
    refundAmount: formatMoney(refund?.amount ?? payment.refunded ?? 0),
    withdrawalTime: withdrawnAt.toLocaleString(language, { dateStyle: 'long', timeStyle: 'long', timeZone }),
    isPartlyWithdrawn: isPartlyWithdrawn(payment),
    isDebitPending: payment.status === 'processing',
  }
  const opening: Block = { type: 'paragraph', text: `${wording.greeting(name)}\n${getOpening(context).intro(facts)}` }
  if (kind !== 'confirmation' || !hasOpenWithdrawal(order)) return [opening]

  // A bank debit can arrive after a withdrawal, and the confirmation mustn't read as if the shop had ignored that.
  const reminder = `${wording.emails.withdrawal.intro(facts)} ${wording.withdrawalNextSteps}`
  return [opening, { type: 'paragraph', text: reminder }]
}

/**
 * The receipt for a withdrawal must repeat what the buyer withdrew from. Two withdrawals in quick succession may get
 * only one email, so each receipt lists all of the order's withdrawals.
 */
function listWithdrawnItems({ order, record, language, timeZone, wording }: Context): Block[] {
  if (order.payment.withdrawals === undefined) return []

  return describeWithdrawals(order, record.withdrawnItems).map(({ at, isPartial, items }) => {
    const time = new Date(at).toLocaleString(language, { dateStyle: 'long', timeStyle: 'long', timeZone })
    return { type: 'section', title: wording.withdrawnOn(time), text: isPartial ? (items ?? '') : wording.wholeOrder }
  })
}

/** A withdrawal is confirmed even if the order is already refunded or its debit has failed, but no refund follows. */
function describeNextSteps({ order, wording }: Context): Block[] {
  return hasOpenWithdrawal(order) ? [{ type: 'paragraph', text: wording.withdrawalNextSteps }] : []
}

function describePurchase(context: Context): Block[] {
  const { labels, withdrawalRight } = context.wording
  const withdrawal: Block = { type: 'section', title: labels.rightOfWithdrawal, text: withdrawalRight }

  return [
    ...linkToOrder(context),
    ...summarizeOrder(context),
    ...describeDelivery(context),
    ...(followsEuRules(context.settings) ? [withdrawal] : []),
  ]
}

/** A replacement has no page. The original's link is a secret, and this email may go to another address. */
function getOrderUrl({ order, record }: Context): string | null {
  return order.replacedNumber === undefined ? record.orderUrl : null
}

function linkToOrder(context: Context, mainLinks: readonly EmailLink[] = []): Block[] {
  const url = getOrderUrl(context)
  const orderLinks = url ? [{ label: context.wording.labels.viewOrder, url }] : []
  const links = [...mainLinks, ...orderLinks]
  return links.length === 0 ? [] : [{ type: 'links', links }]
}

function describeTracking(context: Context): Block[] {
  const { order, record, language, wording } = context
  if (order.tracking === undefined) return linkToOrder(context)

  const tracking = fromLoggedTracking(order.tracking)
  const url = getTrackingUrl(tracking, record.buyer?.address)
  const code = `${tracking.carrier} ${tracking.number}`.trim()
  const text = `${wording.labels.trackingNumber}${languages[language].colon} ${code}`

  return [...linkToOrder(context, url ? [{ label: wording.labels.trackPackage, url }] : []), { type: 'note', text }]
}

/** Only the list of what was ordered has prices. */
function listItems(context: Context, title: string, units: 'ordered' | 'remaining' | 'packed'): Block {
  const { order, formatMoney, needsShipping } = context
  const items = order.lines.flatMap(line => {
    const quantity = units === 'ordered' ? line.quantity : line.quantity - line.returned
    if (quantity === 0 || (units === 'packed' && !needsShipping(line.name))) return []

    const amount = units === 'ordered' ? formatMoney(quantity * line.price) : undefined
    return { ...describeItem({ ...line, quantity }, context), amount }
  })

  return { type: 'items', title, items }
}

function describeItem({ name, title = name, quantity }: ItemUnits, context: Context) {
  const imagePath = context.getImagePath(name)
  return { title, detail: context.wording.quantity(quantity), imageUrl: imagePath && resolveUrl(imagePath, context) }
}

function summarizeOrder(context: Context): Block[] {
  const { order, settings, language, wording, formatMoney } = context
  const { extras = [], payment } = order

  const rows = extras.map(({ title, price }) => ({
    label: wording.adjustmentTitles.get(title) ?? translateTitle(title, language),
    amount: formatMoney(price),
  }))
  const total = formatMoney(payment.amount ?? calculateOrderTotal(order))
  const blocks: Block[] = [
    listItems(context, wording.labels.orderSummary, 'ordered'),
    { type: 'totals', rows: [...rows, { label: wording.labels.total, amount: total, isTotal: true }] },
  ]

  // What Stripe charged counts before the settings.
  const hasTax = payment.tax !== undefined
  const isTaxAdded = hasTax ? extras.some(({ title }) => title === 'Tax') : settings.stripeTax === 'exclusive'

  // If the payment has no `amount`, as in a sample email, the total lacks the tax that Stripe adds.
  if (isTaxAdded) return payment.amount === undefined ? [...blocks, { type: 'note', text: wording.taxAdded }] : blocks

  const text = describeIncludedTax(context)
  return text === '' ? blocks : [...blocks, { type: 'note', text }]
}

function describeIncludedTax({ order: { payment }, settings, language, wording, formatMoney }: Context): string {
  const note = resolveTaxNote(settings)
  const sentence = formatTaxNote(settings, language)

  if (payment.tax !== undefined) {
    const included = wording.taxIncluded(formatMoney(payment.tax))
    return note === 'custom' ? `${included} ${sentence}` : included
  }

  // With Stripe Tax, a price includes only the tax that Stripe found in it, and an export has none.
  return settings.stripeTax !== null && note === 'included' ? '' : sentence
}

/** A shipping method's text is where the seller states the delivery time, or where to pick up. */
function describeDelivery({ order, record, settings, language, wording }: Context): Block[] {
  const { labels } = wording
  const { name = null, address = null } = record.buyer ?? {}
  const blocks: Block[] = []

  if (address !== null && !isPickup(order)) {
    blocks.push({
      type: 'section',
      title: labels.shippingTo,
      text: formatAddressLines(name, address, language).join('\n'),
    })
  }

  const title = isPickup(order) ? labels.pickup : labels.shippingMethod
  const method = translateTitle(getMethodTitle(order, settings) ?? '', language)
  const lines = [method, settings.deliveryText].filter(line => line && line !== title)
  if (lines.length > 0) blocks.push({ type: 'section', title, text: lines.join('\n') })

  return blocks
}

function describeRefund({ order, refund, wording, formatMoney }: Context): Block[] {
  const total = sumAmounts([refund?.total ?? 0, order.payment.refundedOutside ?? 0])
  const sentences = [
    refund !== undefined && total > refund.amount && wording.refundedSoFar(formatMoney(total)),
    order.state === 'cancelled' && wording.orderCanceled,
  ].filter(Boolean)

  return sentences.length === 0 ? [] : [{ type: 'paragraph', text: sentences.join(' ') }]
}

/** The order doesn't say which items a refund pays for, so this lists all returns, or all of a canceled order. */
function listRefundedItems(context: Context): Block[] {
  const { order, replacements = [], wording } = context
  if (order.state === 'cancelled') return [listItems(context, wording.labels.orderSummary, 'ordered')]

  const states = listItemStates<LoggedOrder>(order, replacements)
  const items = listUnits(states, 'returned', 'notSent').map(units => describeItem(units, context))
  return items.length === 0 ? [] : [{ type: 'items', title: wording.labels.returnedSoFar, items }]
}

function describePendingRefund({ order, wording, formatMoney }: Context): Block[] {
  const { pendingRefunds } = order.payment
  return pendingRefunds ? [{ type: 'paragraph', text: wording.refundPending(formatMoney(pendingRefunds)) }] : []
}

function createFooterLinks(context: Context): EmailLink[] {
  const { kind, order, settings, shopUrl, language, wording } = context
  const orderUrl = getOrderUrl(context)
  if (!orderUrl) return []

  const links = getPolicyLinks(settings.pages, language).flatMap(({ title, link }) => {
    const url = resolveUrl(`${link}?lang=${language}`, context)
    return url ? { label: title, url } : []
  })
  if (!followsEuRules(settings)) return links

  // The order's page may be on the seller's own website, which has no withdrawal form.
  const pageUrl = shopUrl === undefined ? orderUrl : `${shopUrl}order${URL.parse(orderUrl)?.search ?? ''}`
  const canWithdraw = (kind !== 'withdrawal' || isPartlyWithdrawn(order.payment)) && order.state !== 'cancelled'
  return canWithdraw ? [...links, { label: wording.labels.withdraw, url: `${pageUrl}#withdraw` }] : links
}

function resolveUrl(path: string, { shopUrl, record }: Context): string | undefined {
  const baseUrl = shopUrl ?? record.orderUrl
  return baseUrl ? URL.parse(path, baseUrl)?.href : undefined
}
