import { getEventKey, type LogEntry } from '@bazaar/contract'
import type { InternalCommand } from '@bazaar/order/domain/command-processor'
import { CallIndex } from './call-index.ts'
import type { ConsistencyResult, ShopCall } from './shop-call.ts'
import { ShopModel } from './shop-model.ts'
import { ShopReplayer } from './shop-replayer.ts'

/** The most log entries that the explanation of a wrong answer shows. */
const shownMax = 12

/**
 * Checks that the clients' calls are linearizable: their results are as if one server had handled them one after the other.
 *
 * The log already gives the order of the changes, so one pass through it is enough. Each call is matched with the earliest log
 * position at which the shop would give the same response. A call that matches no position got a wrong response.
 *
 * `calls` must have every request of every client. Otherwise an entry looks as if nobody had asked for it.
 */
export function checkLinearizability(log: readonly LogEntry[], calls: readonly ShopCall[]): ConsistencyResult {
  return new Replay(calls).run(log)
}

type AnsweredCall = ShopCall & { readonly returned: number }

class Replay {
  readonly #shop = new ShopReplayer()
  readonly #sums = new ShopModel()
  readonly #causes: CallIndex
  /** The answered calls that the check has not reached yet, sorted by start time, the latest first. */
  readonly #later: AnsweredCall[]
  /** The API calls that may be matched with the log next. If call A ended before call B began, A must be matched first. */
  readonly #candidates = new Set<AnsweredCall>()
  readonly #matchedLogIndexes = new Map<AnsweredCall, number>()

  constructor(calls: readonly ShopCall[]) {
    const answered = calls.filter((call): call is AnsweredCall => call.returned !== null)
    this.#later = answered.sort((a, b) => b.invoked - a.invoked)
    this.#causes = new CallIndex(calls)
  }

  run(log: readonly LogEntry[]): ConsistencyResult {
    this.#matchCalls()
    for (const entry of log) {
      const wrong = this.#sums.apply(entry)?.text ?? this.#wrongWith(entry)
      if (wrong !== null) return { ok: false, explanation: wrong }
      this.#shop.apply(entry)
      this.#matchCalls()
    }

    const stuck = this.#firstToReturn()
    return stuck === null ? { ok: true } : { ok: false, explanation: this.#explain(stuck, log) }
  }

  /** Matches API calls with the current log index, if the shop replayed up to that index gives the response they got. */
  #matchCalls(): void {
    this.#addCandidates()
    // The loop also visits the candidates that `#addCandidates` adds to the set meanwhile.
    for (const call of this.#candidates) {
      if (!this.#shop.isConsistentWith(call)) continue
      this.#candidates.delete(call)
      this.#matchedLogIndexes.set(call, this.#shop.index)
      this.#addCandidates()
    }
  }

  #addCandidates(): void {
    for (let next = this.#later.at(-1); next !== undefined; next = this.#later.at(-1)) {
      if (next.invoked > (this.#firstToReturn()?.returned ?? next.invoked)) return
      this.#candidates.add(next)
      this.#later.pop()
    }
  }

  #firstToReturn(): AnsweredCall | null {
    let first: AnsweredCall | null = null
    for (const call of this.#candidates) {
      if (first === null || call.returned < first.returned) first = call
    }

    return first
  }

  #wrongWith(entry: LogEntry): string | null {
    const own = ownCommandOf(entry, this.#shop.format)
    if (own === null && !isOfClient(entry)) return null

    const commands = own === null ? this.#causes.findCalls(entry).map(({ request }) => request) : [own]
    if (commands.length === 0) return `nobody asked for ${JSON.stringify(entry)}`

    const objections = commands.map(command => this.#shop.findMismatch(entry, command))
    if (!objections.includes(null)) {
      return `the log has ${JSON.stringify(entry)}, but by the rules it is ${objections[0]}`
    }

    // A response cannot depend on a request that was sent later. So a call that had returned before this entry was requested
    // must match an earlier point in the log. If such a call is still unmatched, its response was wrong.
    const invoked = this.#causes.getFirstInvocationTime(entry)
    const earlier = this.#firstToReturn()
    if (earlier === null || invoked <= earlier.returned) return null

    return `${describe(earlier)}\nfits no state of the log before this entry, asked for later, at ${invoked}: ${JSON.stringify(entry)}`
  }

  #explain(stuck: AnsweredCall, log: readonly LogEntry[]): string {
    const before = [...this.#matchedLogIndexes].filter(([{ returned }]) => returned < stuck.invoked)
    const from = before.reduce((last, [, place]) => Math.max(last, place), 0)
    const about = log.slice(Math.max(0, from - 1)).filter(entry => concerns(entry, stuck))
    return [
      `${describe(stuck)}\nfits no state of the log from index ${from} on:`,
      ...about.slice(0, shownMax).map(entry => `  ${JSON.stringify(entry)}`),
    ].join('\n')
  }
}

/** If the leader wrote this entry without a client's request, say to expire a reservation, returns the command behind it. */
function ownCommandOf(entry: LogEntry, format: number): InternalCommand | null {
  if (entry.type === 'format') {
    return entry.version > format ? { type: 'format', version: entry.version } : { type: 'fence' }
  }
  if (entry.type === 'restored' && entry.key === '') return { type: 'fence' }

  return entry.type === 'order' && entry.key === '' ? { type: 'expire', number: entry.number } : null
}

/** Whether a client caused the entry. The shop's internal idempotency keys are empty or contain a space. */
function isOfClient(entry: LogEntry): boolean {
  return /^[^ ]+$/.test(getEventKey(entry))
}

function describe({ client, invoked, returned, request, outcome }: ShopCall): string {
  return `${invoked}–${returned} ${client}: ${JSON.stringify(request)} → ${JSON.stringify(outcome)}`
}

function concerns(entry: LogEntry, { request }: ShopCall): boolean {
  if ('number' in request) return 'number' in entry && entry.number === request.number

  const names = 'lines' in request ? request.lines.map(({ name }) => name) : 'name' in request ? [request.name] : []
  const text = JSON.stringify(entry)
  return (
    names.some(name => text.includes(JSON.stringify(name))) ||
    ('key' in request && text.includes(JSON.stringify(request.key)))
  )
}
