import { type Clock, sleep } from '@bazaar/contract'
import { Impairment, type LeaderDuty } from '../../log/leader-duty.ts'
import type { Forwarder } from './forwarder.ts'

/** How long a successful trial keeps its connections, and counts. It's enough time to take over. */
const trialMs = 3000

/** The pause after a trial, in which the leader can get a connection that the trial had taken. */
const pauseMs = 2000

export type ForwardingChannel = Pick<Forwarder<object>, 'failure' | 'beginTrial' | 'endTrial'>

/** The leader must listen for other servers. A follower tries that first, or it might take over only to fail too. */
export class ForwardingDuty implements LeaderDuty {
  readonly impairment = Impairment.noForwarding
  readonly #channels: readonly ForwardingChannel[]
  readonly #clock: Clock
  #isTrying = false
  #hasPassed = false

  constructor(channels: readonly ForwardingChannel[], clock: Clock) {
    this.#channels = channels
    this.#clock = clock
  }

  get failure(): string | null {
    return this.#channels.find(({ failure }) => failure !== null)?.failure ?? null
  }

  isWorking(): boolean {
    if (!this.#isTrying) void this.#runTrial()
    return this.#hasPassed
  }

  /** The channels are tried together, because a leader needs a connection for each. */
  async #runTrial(): Promise<void> {
    this.#isTrying = true
    const results = await Promise.all(this.#channels.map(channel => channel.beginTrial()))
    this.#hasPassed = results.every(Boolean)
    if (this.#hasPassed) await sleep(this.#clock, trialMs)

    this.#hasPassed = false
    for (const channel of this.#channels) channel.endTrial()
    await sleep(this.#clock, pauseMs)
    this.#isTrying = false
  }
}
