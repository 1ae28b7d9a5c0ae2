import type { Buyer, BuyerHistoryEntry, OrderTerms, WithdrawnItems } from '../api/buyer.ts'
import { recordPaths } from './records.ts'

/** How many consecutive orders share one record body. A body for each order would take 16 times the disk space. */
export const ordersPerBuyerPage = 100

/** What staff wrote to a buyer. */
export interface BuyerMessage {
  /** When it was written, in ms since 1970. It's unique within the order, so the outbox refers to it by this. */
  readonly at: number
  readonly text: string
}

/** What is stored about one order's buyer. An erased entry is a tombstone (see `createTombstone`). */
export interface BuyerEntry {
  /** Until `hasCheckout` is set, this has only the members that staff have entered. */
  readonly buyer?: Partial<Buyer>
  readonly payerName?: string
  readonly note?: string
  /** Set once the details from Stripe Checkout have been added, so that they never undo a correction. */
  readonly hasCheckout?: true
  /** The country for the tax report, if `buyer` has no address. */
  readonly country?: string
  /** The country that the sale was shipped to. Set once a replacement's country is changed. */
  readonly saleCountry?: string | undefined
  readonly language?: string
  readonly orderUrl?: string
  readonly terms?: OrderTerms
  readonly withdrawalName?: string
  readonly withdrawnItems?: readonly WithdrawnItems[]
  readonly messages?: readonly BuyerMessage[]
  readonly isErased?: true
  readonly history?: readonly BuyerHistoryEntry[]
}

/** The entries of one record body, by order number. */
export type BuyerPage = ReadonlyMap<number, BuyerEntry>

/** The path of the record that has this order's buyer. */
export function getBuyerPagePath(orderNumber: number): string {
  return recordPaths.buyers + Math.floor(orderNumber / ordersPerBuyerPage)
}

/** What is left of an erased entry: the country, which the tax report needs, and what isn't personal. */
export function createTombstone(entry: BuyerEntry): BuyerEntry {
  return { isErased: true, country: getSaleCountry(entry), terms: entry.terms, history: entry.history }
}

export function getSaleCountry({ buyer, country, saleCountry }: BuyerEntry): string | undefined {
  return saleCountry ?? buyer?.address?.country ?? country
}

export function encodeBuyerPage(page: BuyerPage): Buffer {
  return Buffer.from(JSON.stringify(Object.fromEntries(page)))
}

export function decodeBuyerPage(bytes: Buffer): BuyerPage {
  const entries: Record<string, BuyerEntry> = JSON.parse(bytes.toString())
  return new Map(Object.entries(entries).map(([number, entry]) => [Number(number), entry]))
}
