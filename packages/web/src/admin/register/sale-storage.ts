/**
 * Keeps the sales that the shop hasn't confirmed in local storage, which outlasts the tab. Each sale is an item of its
 * own, so two tabs can add sales at the same time without a lock.
 */
import type { BasketRequest, OrderChange } from '@bazaar/contract'
import { signal } from '@preact/signals'
import type { ApiRequestError } from '../../shared/api.ts'
import { getStorageKey } from '../../shared/storage.ts'

export type PaymentMethod = 'cash' | 'card'

/** A sale for which money was taken. The stored format fixes the member names. */
export interface QueuedSale {
  /** The idempotency key. It never changes, so any tab may send the sale. */
  key: string
  /** The user whose key it is, or null for the owner. Their token isn't stored, because it would outlast a sign-out. */
  by: string | null
  soldAtMs: number
  /** When staff last chose to send the sale again. */
  retriedAtMs?: number
  items: string
  total: number
  payment: PaymentMethod
  body: BasketRequest | OrderChange
  /** The reserved order that the sale pays for, if any. */
  orderNumber?: number
  ifMatch?: string | undefined
  /** True if an attempt is unanswered. A later rejection then doesn't prove that the sale wasn't recorded. */
  isInDoubt?: boolean
  rejection?: Pick<ApiRequestError, 'reason' | 'message' | 'details' | 'status'> | undefined
}

/** The units that recording the sale takes from the stock. A reservation's units have left it already. */
export const listUnreservedLines = ({ body, orderNumber }: QueuedSale): BasketRequest['lines'] =>
  orderNumber === undefined ? (body as BasketRequest).lines : []

const keyPrefix = `${getStorageKey('sale')} `

/** The sales that exist only in this tab, because storage is full or blocked. */
const unstoredSales = new Map<string, QueuedSale>()

/** Oldest first. */
export const queuedSales = signal<readonly QueuedSale[]>([])

export const hasUnstoredSales = (): boolean => unstoredSales.size > 0

/** Reads the queue again, since another tab may have changed it. */
export function loadSales(): readonly QueuedSale[] {
  const stored = listStorageKeys()
    .flatMap(readSale)
    .filter(({ key }) => !unstoredSales.has(key))
  const sales = [...stored, ...unstoredSales.values()].sort((a, b) => a.soldAtMs - b.soldAtMs)

  if (sales.length > 0 || queuedSales.peek().length > 0) queuedSales.value = sales
  return sales
}

export function saveSale(sale: QueuedSale): void {
  try {
    localStorage.setItem(keyPrefix + sale.key, JSON.stringify(sale))
    unstoredSales.delete(sale.key)
  } catch {
    unstoredSales.set(sale.key, sale)
  }
  loadSales()
}

/** Does nothing if another tab has recorded or discarded the sale. */
export function updateSale({ key }: QueuedSale, change: Partial<QueuedSale>): void {
  const current = loadSales().find(sale => sale.key === key)
  if (current !== undefined) saveSale({ ...current, ...change })
}

export function removeSale({ key }: QueuedSale): void {
  unstoredSales.delete(key)
  if (listStorageKeys().includes(keyPrefix + key)) localStorage.removeItem(keyPrefix + key)
  loadSales()
}

function listStorageKeys(): string[] {
  try {
    return Object.keys(localStorage).filter(key => key.startsWith(keyPrefix))
  } catch {
    // The browser blocks storage, so this tab's sales are all in `unstoredSales`.
    return []
  }
}

function readSale(storageKey: string): QueuedSale | [] {
  try {
    return JSON.parse(localStorage.getItem(storageKey) ?? '[]')
  } catch (error) {
    // A damaged item stays in storage, and mustn't hold up the other sales.
    reportError(error)
    return []
  }
}
