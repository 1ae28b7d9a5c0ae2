import {
  type Address,
  BazaarError,
  type Buyer,
  type BuyerChange,
  type BuyerEntry,
  type BuyerHistoryEntry,
  type BuyerMessage,
  createTombstone,
  getSaleCountry,
  maxBuyerFieldLength,
  maxWithdrawals,
  type OrderTerms,
  takeCharacters,
  type WithdrawnItems,
} from '@bazaar/contract'

/** How many corrections of one order are remembered, so that its record can't grow forever. */
const maxHistoryEntries = 20

/** The longest link to a buyer's order page. It fits the longest `home` of a checkout with a session's id. */
const maxOrderUrlLength = 2300

/** Within this time, a withdrawal that names the same items is a retry. Later, it may be for another unit. */
const withdrawalRetryWindowMs = 60 * 60 * 1000

/** The limits on one order's messages. They keep a page of buyers and a shard of the outbox within a record body. */
const maxMessageBytesPerOrder = 8 * 1024
const maxMessagesPerOrder = 20

const noBuyer: Buyer = { name: null, email: null, phone: null, address: null }
const noAddress: Address = { line1: null, line2: null, postal_code: null, city: null, state: null, country: null }

/** What the shop knows about an order's buyer. After an erasure, only `country`, `terms` and `history` are left. */
export interface BuyerRecord {
  readonly buyer: Buyer | null
  /** Who paid, if that isn't the recipient in `buyer.name`, as with a gift. */
  readonly payerName?: string | undefined
  readonly note: string | null
  readonly isErased: boolean
  /** The country that the sale was shipped to, or else that of the billing address. */
  readonly country: string | null
  /** The language in which the buyer used the storefront. */
  readonly language: string | null
  /** The link to the buyer's order page. Anyone who has it can see the order. */
  readonly orderUrl: string | null
  readonly terms?: OrderTerms | undefined
  /** The name that was entered in the withdrawal form. */
  readonly withdrawalName: string | null
  readonly withdrawnItems?: readonly WithdrawnItems[] | undefined
  readonly messages?: readonly BuyerMessage[] | undefined
  /** Whether Stripe has nothing to add, because its details have been saved or erased. */
  readonly isComplete: boolean
  readonly history: readonly BuyerHistoryEntry[]
}

/** What a completed Checkout Session says about its buyer. */
export interface CheckoutDetails {
  readonly buyer: Buyer
  readonly payerName?: string | undefined
  readonly country: string | null
  readonly language: string | null
  readonly orderUrl: string | null
  readonly terms?: OrderTerms | undefined
  /** The number that the order had before it was lost, if it was rebuilt from Stripe. */
  readonly originalNumber?: number
}

/** When a change is made, and by whom. */
export type Author = Omit<BuyerHistoryEntry, 'type'>

export function toBuyerRecord(entry: BuyerEntry): BuyerRecord {
  return {
    buyer: entry.buyer === undefined ? null : { ...noBuyer, ...entry.buyer },
    ...(entry.payerName && { payerName: entry.payerName }),
    note: entry.note ?? null,
    isErased: entry.isErased === true,
    country: getSaleCountry(entry) ?? null,
    language: entry.language ?? null,
    orderUrl: entry.orderUrl ?? null,
    ...(entry.terms && { terms: entry.terms }),
    withdrawalName: entry.withdrawalName ?? null,
    ...(entry.withdrawnItems && { withdrawnItems: entry.withdrawnItems }),
    ...(entry.messages && { messages: entry.messages }),
    isComplete: isComplete(entry),
    history: entry.history ?? [],
  }
}

export function isComplete(entry: BuyerEntry | undefined): boolean {
  return entry?.hasCheckout === true || entry?.isErased === true
}

/** Adds Stripe's details once. They never replace what staff have entered, and never undo an erasure. */
export function addCheckout(entry: BuyerEntry, details: CheckoutDetails): BuyerEntry {
  if (isComplete(entry)) return entry

  const { buyer, payerName, country, language, orderUrl, terms } = details
  return {
    ...entry,
    buyer: { ...mergeBuyer({}, buyer), ...entry.buyer },
    payerName: cleanFields({ payerName }).payerName ?? undefined,
    hasCheckout: true,
    country: country ?? undefined,
    language: language ?? undefined,
    orderUrl: orderUrl?.slice(0, maxOrderUrlLength),
    terms,
  }
}

/** @throws BazaarError `WRONG_STATE` if the buyer has been erased */
export function correctBuyer(
  entry: BuyerEntry,
  change: BuyerChange,
  author: Author,
  isForReplacement = false,
): BuyerEntry {
  assertNotErased(entry)

  const buyer = mergeBuyer(entry.buyer ?? {}, change)
  if (JSON.stringify(buyer) === JSON.stringify(entry.buyer)) return entry

  // Entering a name for the first time, as the Register does, corrects nothing.
  const history = entry.buyer === undefined ? entry.history : appendHistory(entry, { type: 'address', ...author })
  if (buyer.address?.country === entry.buyer?.address?.country) return { ...entry, buyer, history }

  // Sending a replacement to another country doesn't move the sale there in the tax report.
  return { ...entry, buyer, history, saleCountry: isForReplacement ? getSaleCountry(entry) : undefined }
}

/** @throws BazaarError `WRONG_STATE` if the buyer has been erased */
export function setNote(entry: BuyerEntry, text: string): BuyerEntry {
  assertNotErased(entry)

  const note = text.trim() || undefined
  return note === entry.note ? entry : { ...entry, note }
}

/** The first name stays, like the time of the first withdrawal. */
export function setWithdrawalName(entry: BuyerEntry, name: string): BuyerEntry {
  return entry.isErased || entry.withdrawalName !== undefined ? entry : { ...entry, withdrawalName: name }
}

/**
 * Even an erased buyer can withdraw, and the seller needs their words. A full list stays as it is. Its spare room is
 * for withdrawals that were saved here, but then failed to be logged.
 */
export function addWithdrawnItems(
  entry: BuyerEntry,
  added: WithdrawnItems,
  resolvedTimes: readonly string[],
): BuyerEntry {
  const { withdrawnItems = [] } = entry
  const isFull = withdrawnItems.length >= 2 * maxWithdrawals
  if (isFull || findWithdrawnItems(entry, added, resolvedTimes) !== undefined) return entry

  return { ...entry, withdrawnItems: [...withdrawnItems, added] }
}

/** Finds what a retry repeats. The words of a withdrawal at one of the `resolvedTimes` start a new one instead. */
export function findWithdrawnItems(
  entry: BuyerEntry,
  { at, items }: WithdrawnItems,
  resolvedTimes: readonly string[],
): WithdrawnItems | undefined {
  const isRecent = (saved: WithdrawnItems) => Math.abs(Date.parse(at) - Date.parse(saved.at)) < withdrawalRetryWindowMs
  return entry.withdrawnItems?.find(
    saved => saved.items === items && isRecent(saved) && !resolvedTimes.includes(saved.at),
  )
}

/** Changes nothing if the buyer has been erased, already has this text, or has no room for it. */
export function addMessage(entry: BuyerEntry, { at, text }: BuyerMessage): BuyerEntry {
  if (entry.isErased || findMessage(entry, text) !== undefined) return entry

  // Two messages can be written in the same millisecond, and each needs a time of its own.
  const { messages = [] } = entry
  const added = { at: Math.max(at, ...messages.map(message => message.at + 1)), text }
  return hasRoomForMessage(entry, added) ? { ...entry, messages: [...messages, added] } : entry
}

export function findMessage({ messages }: Pick<BuyerRecord, 'messages'>, text: string): BuyerMessage | undefined {
  return messages?.find(message => message.text === text)
}

export function hasRoomForMessage({ messages = [] }: Pick<BuyerRecord, 'messages'>, added: BuyerMessage): boolean {
  const byteCount = Buffer.byteLength(JSON.stringify([...messages, added]))
  return messages.length < maxMessagesPerOrder && byteCount <= maxMessageBytesPerOrder
}

/** False for a tombstone, unless its buyer has named items in a withdrawal since. */
export function hasDataToErase({ isErased, withdrawnItems }: BuyerEntry | BuyerRecord): boolean {
  return !isErased || withdrawnItems !== undefined
}

export function eraseBuyer(entry: BuyerEntry, author: Author): BuyerEntry {
  if (!hasDataToErase(entry)) return entry

  const history = appendHistory(entry, { type: 'erased', ...author })
  return { ...createTombstone(entry), history }
}

function assertNotErased({ isErased }: BuyerEntry): void {
  if (isErased) throw new BazaarError('WRONG_STATE', "this order's buyer data was erased, and can't be entered again")
}

function appendHistory({ history = [] }: BuyerEntry, added: BuyerHistoryEntry): BuyerHistoryEntry[] {
  return [...history, added].slice(-maxHistoryEntries)
}

function mergeBuyer(current: Partial<Buyer>, { address, ...contact }: BuyerChange): Partial<Buyer> {
  const buyer = { ...current, ...cleanFields(contact) }
  if (address === undefined) return buyer
  if (address === null) return { ...buyer, address: null }

  const merged = { ...noAddress, ...current.address, ...cleanFields(address) }
  const isEmpty = Object.values(merged).every(value => value === null)
  return { ...buyer, address: isEmpty ? null : { ...merged, country: merged.country?.toUpperCase() ?? null } }
}

/** Stripe accepts text that a correction couldn't send back, and that would break a label or an email header. */
function cleanFields<Fields extends Record<string, string | null | undefined>>(fields: Fields): Fields {
  const entries = Object.entries(fields).map(([name, value]) => {
    const line = takeCharacters(value ?? '', maxBuyerFieldLength).replaceAll(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}]+/gu, ' ')
    return [name, line.trim() || null]
  })

  return Object.fromEntries(entries)
}
