import { open } from 'node:fs/promises'
import { decodeLogLine, isStoreOrder, type LostOrdersSummary, maxOrdersPerPage, toOrderRecord } from '@bazaar/contract'
import { getOriginalNumber } from '@bazaar/contract/log/original-numbers'
import { listOrders } from '../../domain/queries/order-list.ts'
import type { Ledger } from '../../domain/state/ledger.ts'

/** How many lost orders are watched for their return. Even with the longest keys, they fit a record's body. */
const maxWatchedOrders = 2000

/** Up to this many numbers are named one by one. More are named as at most this many ranges. */
const maxNamedNumbers = 50

type NumberRange = [first: number, last: number]

interface LostOrder {
  readonly number: number
  readonly key: string
}

/** The body of the record `recordPaths.lostOrders`. */
export interface LostOrders {
  readonly orders: readonly LostOrder[]
  /** Spans the orders beyond `maxWatchedOrders`. */
  readonly overflow?: NumberRange | undefined
  /** The latest orders of the alerts that the owner has cleared. They aren't reported again. */
  readonly cleared?: readonly LostOrder[]
}

export function markAsCleared({ orders, cleared = [] }: LostOrders): LostOrders {
  return { orders: [], cleared: [...cleared, ...orders].slice(-maxWatchedOrders) }
}

/** Adds the orders that were created in a file of lost entries, unless they are known already or are back. */
export async function addLostOrders(known: LostOrders, path: string, ledger: Ledger): Promise<LostOrders> {
  const getId = ({ number, key }: LostOrder): string => `${number} ${key}`
  const knownIds = new Set([...known.orders, ...(known.cleared ?? [])].map(getId))
  const orders = [...known.orders]
  let { overflow } = known

  const file = await open(path)
  try {
    for await (const line of file.readLines()) {
      const entry = decodeLogLine(`${line}\n`)
      const isChange = entry.type === 'order' && entry.before !== undefined
      const order = isChange ? null : toOrderRecord(entry)
      if (order === null || knownIds.has(getId(order)) || isBack(order, ledger)) continue

      const { number, key } = order
      if (orders.length < maxWatchedOrders) orders.push({ number, key })
      else overflow = [Math.min(number, overflow?.[0] ?? number), Math.max(number, overflow?.[1] ?? number)]
    }
  } finally {
    await file.close()
  }

  return { ...known, orders, overflow }
}

/** Whether a client has sent the order again, or it was rebuilt from Stripe. */
export function isBack({ number, key }: LostOrder, ledger: Ledger): boolean {
  if (ledger.findOrderByKey(key) !== null) return true
  if (!isStoreOrder({ key })) return false

  const { orders } = listOrders(ledger, { reference: String(number), limit: maxOrdersPerPage }, 'UTC')
  return orders.some(order => getOriginalNumber(order) === number)
}

export function describeLostOrders(
  { orders, overflow }: LostOrders,
  ledger: Ledger,
): Pick<LostOrdersSummary, 'numbers' | 'reusedNumbers'> {
  const numbers = [...new Set(orders.map(({ number }) => number))].sort((a, b) => a - b)
  return {
    numbers: [formatNumbers(numbers), overflow && formatRange(overflow)].filter(Boolean).join(', '),
    reusedNumbers: formatNumbers(numbers.filter(number => ledger.order(number) !== null)),
  }
}

function formatNumbers(numbers: readonly number[]): string {
  if (numbers.length <= maxNamedNumbers) return numbers.join(', ')

  const ranges: NumberRange[] = []
  for (const number of numbers) {
    const previous = ranges.at(-1)
    if (previous?.[1] === number - 1) previous[1] = number
    else ranges.push([number, number])
  }

  const named = ranges.slice(0, maxNamedNumbers).map(formatRange).join(', ')
  return ranges.length > maxNamedNumbers ? `${named}, and more up to ${numbers.at(-1)}` : named
}

function formatRange([first, last]: NumberRange): string {
  return first === last ? `${first}` : `${first}–${last}`
}
