import type { MemberId, RaftOptions } from './types.ts'

/**
 * What the leader knows about one follower (Raft paper, figure 2, nextIndex and matchIndex). At first, the leader is
 * *probing*: it sends this follower one request at a time, until it knows up to which entry the two logs are equal.
 * After that, it sends further entries without waiting for responses (Raft thesis, section 10.2.1).
 */
export class Progress {
  readonly member: MemberId
  readonly #options: RaftOptions
  matchIndex = 0
  nextIndex: number
  /** The leader's tick count when this follower last responded. */
  lastResponseTick = 0
  /** The highest `round`, the leader's request counter, that this follower has echoed in a response. */
  round = 0
  /** Responses with a lower `round` are stale: they predate the follower's last reconnect or rejection. */
  #minRound = 1
  /** How many entries the leader may still send to this follower in the current tick. */
  sendBudget: number
  #isProbing = true
  #isProbeSent = false
  /** The index of the last entry in each unacknowledged request, oldest first. */
  readonly #inFlight: number[] = []

  constructor(member: MemberId, options: RaftOptions, nextIndex: number) {
    this.member = member
    this.#options = options
    this.sendBudget = options.maxEntriesPerTick
    this.nextIndex = nextIndex
  }

  tick(): void {
    this.sendBudget = this.#options.maxEntriesPerTick
  }

  get canAppend(): boolean {
    if (this.sendBudget === 0) return false
    return this.#isProbing ? !this.#isProbeSent : this.#inFlight.length < this.#options.maxInflightAppends
  }

  isCurrentRound(round: number): boolean {
    return round >= this.#minRound
  }

  recordSent(count: number): void {
    this.#isProbeSent = true
    if (count === 0) return
    this.sendBudget -= count
    this.nextIndex += count
    this.#inFlight.push(this.nextIndex - 1)
  }

  /** Records that the follower has the leader's entries up to `matchIndex` on disk. */
  recordMatch(matchIndex: number): void {
    this.#isProbing = false
    this.matchIndex = Math.max(this.matchIndex, matchIndex)
    this.nextIndex = Math.max(this.nextIndex, matchIndex + 1)
    while (this.#inFlight.length > 0 && (this.#inFlight[0] ?? 0) <= this.matchIndex) this.#inFlight.shift()
  }

  /** Makes the leader resend the entries after `index`, and ignore responses to the requests sent so far. */
  rewind(index: number, round: number): void {
    this.#isProbing = true
    this.#isProbeSent = false
    this.#inFlight.length = 0
    this.#minRound = round
    this.matchIndex = Math.min(this.matchIndex, index)
    this.nextIndex = index + 1
  }
}
