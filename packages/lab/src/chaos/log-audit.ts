import { hash } from 'node:crypto'
import { open, readFile } from 'node:fs/promises'
import { replicaLogPath } from '@bazaar/cluster'
import type { LogEntry, OrderDetails, OrderRecord } from '@bazaar/contract'
import { ShopModel } from '../consistency/shop-model.ts'
import type { AcknowledgedOrder } from './chaos-history.ts'

export function hashReplicaLogs(dataDirectory: string, replicas: readonly string[]): Promise<string[]> {
  return Promise.all(
    replicas.map(async replica => hash('sha256', await readFile(replicaLogPath(dataDirectory, replica)))),
  )
}

export async function readReplicaLog(dataDirectory: string, replica: string): Promise<LogEntry[]> {
  const path = replicaLogPath(dataDirectory, replica)
  const file = await open(path)

  const entries: LogEntry[] = []
  for await (const line of file.readLines()) {
    try {
      entries.push(JSON.parse(line))
    } catch (error) {
      throw new Error(`${path}: line ${entries.length + 1}: ${(error as Error).message}`)
    }
  }

  return entries
}

const maxExamples = 10

/** Checks that a log follows the shop's rules and contains every acknowledged order. Also returns the final stock. */
export function auditLog(entries: readonly LogEntry[], acknowledged: readonly AcknowledgedOrder[]) {
  // `lost`: an acknowledged order isn't in the log.
  // `wrong`: a log entry breaks the shop's rules, or differs from the response that the client received.
  // `duplicated`: an idempotency key or order number was reused.
  const counts = { lost: 0, wrong: 0, duplicated: 0 }
  const examples: string[] = []

  const reportProblem = (kind: keyof typeof counts, text: string): void => {
    counts[kind] += 1
    if (examples.length < maxExamples) examples.push(`${kind}: ${text}`)
  }

  const shop = new ShopModel()
  for (const entry of entries) {
    const violation = shop.apply(entry)
    if (violation !== null) reportProblem(violation.kind, violation.text)
  }

  const keyByNumber = new Map<number, string>()
  for (const { order, key } of acknowledged) {
    const logged = shop.orders[order.number - 1]
    if (logged === undefined) {
      reportProblem('lost', `order ${order.number}, key ${key}`)
    } else if (fingerprint(logged, logged.key) !== fingerprint(order, key)) {
      reportProblem('wrong', `acknowledged ${fingerprint(order, key)}, log ${fingerprint(logged, logged.key)}`)
    }

    const previousKey = keyByNumber.get(order.number)
    if (previousKey !== undefined && previousKey !== key)
      reportProblem('duplicated', `order ${order.number}: keys ${previousKey}, ${key}`)
    keyByNumber.set(order.number, key)
  }

  const stock = new Map(Array.from(shop.products, ([name, { balance }]) => [name, Math.max(0, balance)]))
  return { ...counts, stock, examples }
}

type ComparableOrder = Pick<OrderRecord, 'number' | 'lines' | 'plain'> & Pick<OrderDetails, 'type'>

/** Serializes an order's immutable fields for comparison. A cart's items are omitted, because they can change. */
function fingerprint({ number, lines, plain, type = plain }: ComparableOrder, key: string): string {
  if (type === undefined) return JSON.stringify({ number, key })

  return JSON.stringify({ number, key, lines: lines.map(({ name, quantity, price }) => ({ name, quantity, price })) })
}
