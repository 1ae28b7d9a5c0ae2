import { keyIn, type LogEntry } from '@bazaar/contract'
import type { OwnCommand } from '@bazaar/order/shop/judge'
import { Causes } from './causes.ts'
import { LoggedShop } from './logged-shop.ts'
import { ReplayedShop } from './replayed-shop.ts'
import type { ShopCall, Verdict } from './shop-call.ts'

/** The most log entries that the explanation of a wrong answer shows. */
const shownMax = 12

/**
 * Checks that the answers, refusals and reads of all clients are linearizable: the results are as if one leader had handled the
 * requests one after the other. The committed log says in which order the changes took effect. So one pass through the log is
 * enough: each call gets the earliest place in the log at which the shop would answer as it did. An earlier place never
 * hinders a later call, so a call without any place has a wrong answer.
 *
 * `calls` must have every request of every client. Otherwise an entry looks as if nobody had asked for it.
 */
export function checkCalls(log: readonly LogEntry[], calls: readonly ShopCall[]): Verdict {
  return new Replay(calls).run(log)
}

type AnsweredCall = ShopCall & { readonly returned: number }

class Replay {
  readonly #shop = new ReplayedShop()
  readonly #sums = new LoggedShop()
  readonly #causes: Causes
  /** The answered calls that are not candidates yet, because they began too late. The latest comes first. */
  readonly #later: AnsweredCall[]
  /** The calls that may get the next place in the log. Each of them began before any of the others returned. */
  readonly #candidates = new Set<AnsweredCall>()
  /** The calls that have their place in the log, each with the index of the log entry after which it was answered. */
  readonly #places = new Map<AnsweredCall, number>()

  constructor(calls: readonly ShopCall[]) {
    const answered = calls.filter((call): call is AnsweredCall => call.returned !== null)
    this.#later = answered.sort((a, b) => b.invoked - a.invoked)
    this.#causes = new Causes(calls)
  }

  run(log: readonly LogEntry[]): Verdict {
    this.#placeCalls()
    for (const entry of log) {
      const wrong = this.#sums.apply(entry)?.text ?? this.#wrongWith(entry)
      if (wrong !== null) return { ok: false, explanation: wrong }
      this.#shop.apply(entry)
      this.#placeCalls()
    }
    const stuck = this.#firstToReturn()
    return stuck === null ? { ok: true } : { ok: false, explanation: this.#explain(stuck, log) }
  }

  /** Finds the candidates whose answers fit the present state of the shop, and gives them the present place in the log. */
  #placeCalls(): void {
    this.#addCandidates()
    // The loop also visits the candidates that `#addCandidates` adds to the set meanwhile.
    for (const call of this.#candidates) {
      if (!this.#shop.explains(call)) continue
      this.#candidates.delete(call)
      this.#places.set(call, this.#shop.index)
      this.#addCandidates()
    }
  }

  #addCandidates(): void {
    for (let next = this.#later.at(-1); next !== undefined; next = this.#later.at(-1)) {
      // If a call began at the moment when another returned, either of the two may have taken effect first.
      if (next.invoked > (this.#firstToReturn()?.returned ?? next.invoked)) return
      this.#candidates.add(next)
      this.#later.pop()
    }
  }

  #firstToReturn(): AnsweredCall | null {
    let first: AnsweredCall | null = null
    for (const call of this.#candidates) if (first === null || call.returned < first.returned) first = call
    return first
  }

  #wrongWith(entry: LogEntry): string | null {
    const own = ownCommandOf(entry, this.#shop.format)
    if (own === null && !isOfClient(entry)) return null
    const commands = own === null ? this.#causes.of(entry).map(({ asked }) => asked) : [own]
    if (commands.length === 0) return `nobody asked for ${JSON.stringify(entry)}`
    const objections = commands.map(command => this.#shop.objection(entry, command))
    if (!objections.includes(null)) return `the log has ${JSON.stringify(entry)}, but by the rules it is ${objections[0]}`
    // If nobody had asked for this entry yet when an earlier call returned, the entry cannot explain the answer to that call.
    const invoked = this.#causes.invoked(entry)
    const earlier = this.#firstToReturn()
    if (earlier === null || invoked <= earlier.returned) return null
    return `${describe(earlier)}\nfits no state of the log before this entry, asked for later, at ${invoked}: ${JSON.stringify(entry)}`
  }

  #explain(stuck: AnsweredCall, log: readonly LogEntry[]): string {
    const before = [...this.#places].filter(([{ returned }]) => returned < stuck.invoked)
    const from = before.reduce((last, [, place]) => Math.max(last, place), 0)
    const about = log.slice(Math.max(0, from - 1)).filter(entry => concerns(entry, stuck))
    return [
      `${describe(stuck)}\nfits no state of the log from index ${from} on:`,
      ...about.slice(0, shownMax).map(entry => `  ${JSON.stringify(entry)}`),
    ].join('\n')
  }
}

/** The command that the leader gave itself to write this entry; null if the entry has another cause. */
function ownCommandOf(entry: LogEntry, format: number): OwnCommand | null {
  if (entry.type === 'format') return entry.version > format ? { type: 'format', version: entry.version } : { type: 'fence' }
  if (entry.type === 'restored' && entry.key === '') return { type: 'fence' }
  return entry.type === 'order' && entry.key === '' ? { type: 'expire', number: entry.number } : null
}

/** Whether a client's command made the entry. The keys of the shop's own commands have a space, which no client's key can have. */
function isOfClient(entry: LogEntry): boolean {
  return /^[^ ]+$/.test(keyIn(entry))
}

function describe({ client, invoked, returned, asked, outcome }: ShopCall): string {
  return `${invoked}–${returned} ${client}: ${JSON.stringify(asked)} → ${JSON.stringify(outcome)}`
}

function concerns(entry: LogEntry, { asked }: ShopCall): boolean {
  if ('number' in asked) return 'number' in entry && entry.number === asked.number
  const names = 'lines' in asked ? asked.lines.map(({ name }) => name) : 'name' in asked ? [asked.name] : []
  const text = JSON.stringify(entry)
  return names.some(name => text.includes(JSON.stringify(name))) || ('key' in asked && text.includes(JSON.stringify(asked.key)))
}
