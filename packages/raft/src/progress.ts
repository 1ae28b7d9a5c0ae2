import type { MemberId, RaftOptions } from './types.ts'

/**
 * What the leader knows about one follower (Raft paper, figure 2, nextIndex and matchIndex). At first, the leader is *probing*:
 * it sends this follower one request at a time, until it knows up to which entry the two logs are equal. After that, it sends
 * further entries without waiting for answers (Raft thesis, section 10.2.1).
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
  /** Responses with a lower `round` are stale: they answer requests from before the follower's last reconnect or rejection. */
  #roundMin = 1
  /** How many entries the leader may still send to this follower in the current tick. */
  sendBudget: number
  #probing = true
  #probeSent = false
  /** The index of the last entry in each request that has no answer yet. The oldest request comes first. */
  readonly #inFlight: number[] = []

  constructor(member: MemberId, options: RaftOptions, nextIndex: number) {
    this.member = member
    this.#options = options
    this.sendBudget = options.entriesPerTickMax
    this.nextIndex = nextIndex
  }

  tick(): void {
    this.sendBudget = this.#options.entriesPerTickMax
  }

  get canAppend(): boolean {
    if (this.sendBudget === 0) return false
    return this.#probing ? !this.#probeSent : this.#inFlight.length < this.#options.maxInflightAppends
  }

  isCurrentRound(round: number): boolean {
    return round >= this.#roundMin
  }

  recordSent(count: number): void {
    this.#probeSent = true
    if (count === 0) return
    this.sendBudget -= count
    this.nextIndex += count
    this.#inFlight.push(this.nextIndex - 1)
  }

  /** Notes that the follower has the leader's entries up to `matchIndex` on its disk. */
  recordMatch(matchIndex: number): void {
    this.#probing = false
    this.matchIndex = Math.max(this.matchIndex, matchIndex)
    this.nextIndex = Math.max(this.nextIndex, matchIndex + 1)
    while (this.#inFlight.length > 0 && (this.#inFlight[0] ?? 0) <= this.matchIndex) this.#inFlight.shift()
  }

  /** Makes the leader resend the entries after `index`, and ignore the follower's responses to the requests sent so far. */
  rewind(index: number, round: number): void {
    this.#probing = true
    this.#probeSent = false
    this.#inFlight.length = 0
    this.#roundMin = round
    this.matchIndex = Math.min(this.matchIndex, index)
    this.nextIndex = index + 1
  }
}
