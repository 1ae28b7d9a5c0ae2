import { hash } from 'node:crypto'
import { open, readFile } from 'node:fs/promises'
import { replicaLogPath } from '@bazaar/cluster'
import type { LogEntry, OrderDetails, OrderRecord } from '@bazaar/contract'
import { ShopModel } from '../consistency/shop-model.ts'
import type { AcknowledgedOrder } from './chaos-history.ts'

export function hashReplicaLogs(data: string, replicas: readonly string[]): Promise<string[]> {
  return Promise.all(replicas.map(async replica => hash('sha256', await readFile(replicaLogPath(data, replica)))))
}

export async function readReplicaLog(data: string, replica: string): Promise<LogEntry[]> {
  const path = replicaLogPath(data, replica)
  const entries: LogEntry[] = []
  for await (const line of (await open(path)).readLines()) {
    try {
      entries.push(JSON.parse(line))
    } catch (error) {
      throw new Error(`${path}: line ${entries.length + 1}: ${(error as Error).message}`)
    }
  }

  return entries
}

const examplesMax = 10

/** Checks that a log obeys the shop's rules and has every order that was confirmed to a client. Also returns the stock. */
export function auditLog(entries: readonly LogEntry[], acknowledged: readonly AcknowledgedOrder[]) {
  /**
   * Counts of problems. `lost`: a confirmed order is not in the log. `duplicated`: an idempotency key or order number is reused.
   * `wrong`: a log entry breaks the shop's rules, or differs from the confirmation that the client got.
   */
  const counts = { lost: 0, wrong: 0, duplicated: 0 }
  const examples: string[] = []

  const complain = (kind: keyof typeof counts, text: string): void => {
    counts[kind] += 1
    if (examples.length < examplesMax) examples.push(`${kind}: ${text}`)
  }

  const shop = new ShopModel()
  for (const entry of entries) {
    const fault = shop.apply(entry)
    if (fault !== null) complain(fault.kind, fault.text)
  }

  const keyOfNumber = new Map<number, string>()
  for (const { order, key } of acknowledged) {
    const found = shop.orders[order.number - 1]
    if (found === undefined) {
      complain('lost', `order ${order.number}, key ${key}`)
    } else if (identity(found, found.key) !== identity(order, key)) {
      complain('wrong', `acknowledged ${identity(order, key)}, log ${identity(found, found.key)}`)
    }

    const other = keyOfNumber.get(order.number)
    if (other !== undefined && other !== key) complain('duplicated', `order ${order.number}: keys ${other}, ${key}`)
    keyOfNumber.set(order.number, key)
  }

  const stock = new Map(Array.from(shop.products, ([name, { quantity }]) => [name, quantity]))
  return { ...counts, stock, examples }
}

type Identified = Pick<OrderRecord, 'number' | 'lines' | 'plain'> & Pick<OrderDetails, 'type'>

/** An order's immutable fields as JSON, for comparing. Omits the items of a basket order, which can change until payment. */
function identity({ number, lines, plain, type = plain }: Identified, key: string): string {
  const bought = type !== undefined ? lines.map(({ name, quantity, price }) => ({ name, quantity, price })) : undefined
  return JSON.stringify({ number, key, lines: bought })
}
