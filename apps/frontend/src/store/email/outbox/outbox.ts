import { type EmailFailureReason, type EmailKind, type OrderEmail, recordPaths } from '@bazaar/contract'
import type { OutboxRecords } from './outbox-records.ts'

/** Orders share a record, because every server keeps each record's path and value in memory, but not its body. */
const ordersPerShard = 100

/** The most shards in one write, which keeps it well below the size limit. */
const maxShardsPerWrite = 20

/** One email about an order. It holds no personal data: the address is looked up when the email is sent. */
export interface OutboxEmail {
  /** Unique within the order, and part of the Message-ID. */
  readonly id: string
  /** `new-order` is the order's line in an email to the seller. */
  readonly kind: EmailKind | 'new-order'
  readonly status: OrderEmail['status']
  /** When it got its status, in ms since 1970. */
  readonly at: number
  /** For a refund: its amount, and the sum of the order's refunds up to this one. */
  readonly refund?: { readonly amount: number; readonly total: number }
  /** Set if staff queued it again after a failure. */
  readonly isResend?: true
  readonly failure?: EmailFailure | undefined
}

/** `code` is the SMTP reply code. The reply's text isn't kept, because it may quote an address. */
export interface EmailFailure {
  readonly reason: EmailFailureReason
  readonly code?: number | undefined
}

/** Changes the emails of one order. `edit` may run several times, and must not change its argument. */
export interface OutboxEdit {
  readonly number: number
  readonly edit: (emails: readonly OutboxEmail[]) => readonly OutboxEmail[]
}

export interface OrderWithEmails {
  readonly number: number
  readonly emails: readonly OutboxEmail[]
}

type Shard = Readonly<Record<string, readonly OutboxEmail[]>>

/** A shard's value. It tells whether the body is worth reading. */
export interface ShardSummary {
  readonly hasBuyerEmails?: boolean
  readonly hasNewOrders?: boolean
  readonly lastFailedAt?: number
}

/** The queued, sent and failed emails of all orders, and how far the order events have been turned into emails. */
export class Outbox {
  readonly #records: OutboxRecords

  constructor(records: OutboxRecords) {
    this.#records = records
  }

  /** The position of the last order event that was handled. Null while the store sends no email. */
  get position(): number | null {
    return this.#records.getValue(recordPaths.emailPosition)
  }

  async list(number: number): Promise<readonly OutboxEmail[]> {
    return (await this.#records.readBody<Shard>(getShardPath(number)))?.[number] ?? []
  }

  /** Yields the orders of all shards that match, oldest first. */
  async *scan(matches: (summary: ShardSummary) => boolean | undefined): AsyncGenerator<OrderWithEmails> {
    const paths = this.#records
      .listPaths(recordPaths.emailOutbox)
      .filter(path => matches(this.#records.getValue(path) ?? {}))
      .sort()

    for (const path of paths) {
      const shard = (await this.#records.readBody<Shard>(path)) ?? {}
      for (const [number, emails] of Object.entries(shard)) yield { number: Number(number), emails }
    }
  }

  /** Saves the edits, and `position` together with the last of them, so that no event is ever skipped. */
  async update(edits: readonly OutboxEdit[], position?: number): Promise<void> {
    const editsByPath = new Map<string, OutboxEdit[]>()
    for (const edit of edits) {
      const path = getShardPath(edit.number)
      editsByPath.set(path, [...(editsByPath.get(path) ?? []), edit])
    }

    const remaining = [...editsByPath]
    do {
      const batch = remaining.splice(0, maxShardsPerWrite)

      await this.#records.transact(async transaction => {
        for (const [path, shardEdits] of batch) {
          const shard = (await transaction.readBody<Shard>(path)) ?? {}
          const edited = applyEdits(shard, shardEdits)
          if (edited !== shard) transaction.write(path, { body: edited, value: summarize(edited) })
        }

        const isLastBatch = remaining.length === 0
        if (isLastBatch && position !== undefined) transaction.write(recordPaths.emailPosition, { value: position })
      })
    } while (remaining.length > 0)
  }

  /** Call this when email is turned off, so that turning it on again doesn't send what happened in between. */
  forgetPosition(): Promise<void> {
    return this.#records.transact(transaction => transaction.write(recordPaths.emailPosition, {}))
  }
}

export function isQueuedForBuyer({ kind, status }: OutboxEmail): boolean {
  return status === 'queued' && kind !== 'new-order'
}

export function isQueuedForSeller({ kind, status }: OutboxEmail): boolean {
  return status === 'queued' && kind === 'new-order'
}

/** The padding makes the paths sort like the orders. */
function getShardPath(number: number): string {
  return recordPaths.emailOutbox + String(Math.floor(number / ordersPerShard)).padStart(8, '0')
}

/** Returns `shard` itself if nothing changes. */
function applyEdits(shard: Shard, edits: readonly OutboxEdit[]): Shard {
  let result = shard
  for (const { number, edit } of edits) {
    const emails = result[number] ?? []
    const edited = edit(emails)
    if (JSON.stringify(edited) !== JSON.stringify(emails)) result = { ...result, [number]: edited }
  }

  return result
}

function summarize(shard: Shard): ShardSummary {
  const emails = Object.values(shard).flat()
  const failureTimes = emails.filter(({ status }) => status === 'failed').map(({ at }) => at)

  return {
    ...(emails.some(isQueuedForBuyer) && { hasBuyerEmails: true }),
    ...(emails.some(isQueuedForSeller) && { hasNewOrders: true }),
    ...(failureTimes.length > 0 && { lastFailedAt: Math.max(...failureTimes) }),
  }
}
