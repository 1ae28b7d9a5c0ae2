import { isDeepStrictEqual } from 'node:util'
import {
  BazaarError,
  type Command,
  type LineRequest,
  type LogEntry,
  type OrderChange,
  type OrderLogEvent,
  quantityMax,
} from '@bazaar/contract'
import type { Batch } from './batch.ts'

/** A client's request in normalized form, to check that a retry with the same idempotency key asks for the same thing. */
type Request = Readonly<Record<string, unknown>>

/** Whether the command asks for the same as the earlier command that wrote the entry. */
export function isRetryOfEntry(entry: Exclude<LogEntry, { type: 'noop' }>, command: Command, batch: Batch): boolean {
  const titled = 'number' in entry ? productsByTitle(namesIn(command), namesIn(entry), batch) : null
  const nameOf = (typed: string): string => titled?.get(batch.resolveName(typed)) ?? batch.resolveName(typed)
  return isDeepStrictEqual(normalizeRequest(command, nameOf), reconstructRequest(entry, command))
}

function namesIn(order: Command | LogEntry): string[] {
  return 'lines' in order ? order.lines.map(({ name }) => name) : 'name' in order ? [order.name] : []
}

/**
 * Maps the product titles in a retried order (`asked`) to the product names logged for the first attempt (`stored`).
 * A title may have changed in between, so titles that match nothing are paired in order with the names that nothing matched.
 */
function productsByTitle(asked: readonly string[], stored: readonly string[], batch: Batch): Map<string, string> {
  const left = new Set(stored)
  for (const typed of asked) left.delete(batch.resolveName(typed))
  const products = new Map<string, string>()

  for (const typed of asked) {
    const title = batch.resolveName(typed)
    if (batch.product(title) !== null || products.has(title)) continue

    const today = batch.resolveNameOrTitle(typed)
    const [first = today] = left
    const name = left.has(today) ? today : first
    left.delete(name)
    products.set(title, name)
  }

  return products
}

/**
 * Normalizes a command for comparison with an earlier one. Preconditions (expected price, expected order state) are left out,
 * because they may differ in a retry.
 */
export function normalizeRequest(command: Command, nameOf: (typed: string) => string): Request {
  if (command.type === 'order') return basketIn({ ...command, lines: mergeOrderLines(command.lines, nameOf) })
  if (command.type === 'change') {
    return { type: 'change', number: command.number, change: omitPrecondition(command.change) }
  }
  if ('timeZone' in command) return { type: command.type, timeZone: command.timeZone }
  if (!('name' in command)) return { type: command.type }

  const { type } = command
  const name = nameOf(command.name)
  if (type === 'buy' || type === 'sell') return { type, name, quantity: command.quantity }

  return { type: type === 'put' ? 'product' : type, name, ...pickFields(command) }
}

/**
 * Reconstructs the request that wrote this log entry, to compare it with a retry (`again`). Details that the log does not
 * record are copied from the retry, so that they never count as a difference.
 */
export function reconstructRequest(entry: Exclude<LogEntry, { type: 'noop' }>, again: Command): Request {
  if (entry.type === 'order') {
    const { number, change } = entry
    return change === undefined ? basketIn(entry) : { type: 'change', number, change }
  }
  if (!('name' in entry)) return { type: entry.type }

  const { type, name } = entry
  if (type === 'buy' || type === 'sell') return { type, name, quantity: entry.quantity }
  if (type === 'withdrawn') return { type: 'withdraw', name, ...pickFields({}) }
  if (type === 'stock') return { type: again.type === 'restock' ? 'restock' : type, name, ...pickFields(entry) }

  const fields = pickFields(entry)
  const hadPrice = again.type !== 'put' || again.price !== undefined
  return { type, name, ...fields, price: hadPrice ? fields.price : undefined }
}

type Basket = Pick<OrderLogEvent, 'hold' | 'extras' | 'packed' | 'reference' | 'customer' | 'data'> & {
  readonly lines: readonly Pick<LineRequest, 'name' | 'quantity'>[]
}

function basketIn({ lines, hold = 0, extras = [], packed, reference, customer, data }: Basket): Request {
  const units = lines.map(({ name, quantity }) => ({ name, quantity }))
  return { type: 'order', lines: units, hold, extras, packed, reference, customer, data }
}

/** The fields that a client can set for a product. Missing fields become `undefined`, so that equal requests compare as equal. */
function pickFields(source: object) {
  const { quantity, price, reason, title, perCustomer, sku, counted } = source as Record<string, unknown>
  return { quantity, price, reason, title, perCustomer, sku, counted }
}

export function omitPrecondition({ ifState: _, ...change }: OrderChange): OrderChange {
  return change
}

type Line = Pick<LineRequest, 'name' | 'quantity' | 'price'>

/** Merges order lines of the same product. Throws INVALID if their prices differ or their total quantity is too large. */
export function mergeOrderLines(lines: readonly Line[], nameOf: (typed: string) => string): Line[] {
  const sums = new Map<string, Line>()
  for (const { name: typed, quantity, price } of lines) {
    const name = nameOf(typed)
    const earlier = sums.get(name)
    const seen = price ?? earlier?.price
    if (earlier?.price !== undefined && seen !== earlier.price) {
      throw new BazaarError('INVALID', `lines must have one price for ${name}, got ${earlier.price} and ${seen}`)
    }

    const sum = quantity + (earlier?.quantity ?? 0)
    if (sum > quantityMax) {
      throw new BazaarError('INVALID', `lines must have 1..${quantityMax} ${name} in all, got ${sum}`)
    }

    sums.set(name, { name, quantity: sum, price: seen })
  }

  return [...sums.values()]
}
