import { type Clock, sleep } from '@bazaar/contract'
import { Impairment, type LeaderDuty } from '../../log/leader-duty.ts'
import type { Forwarder } from './forwarder.ts'

/**
 * After a successful trial, the duty counts as working for this long, and the trial's connections stay open. That is
 * enough time for this replica to take over.
 */
const trialMs = 3000

/**
 * The pause between trials. If the database is short of connections, a trial may have taken one that the leader needs,
 * and the pause lets the leader get it.
 */
const pauseMs = 2000

export type ForwardingChannel = Pick<Forwarder<object>, 'failure' | 'beginTrial' | 'endTrial'>

/**
 * The leader's duty to listen for requests from other servers. Before a follower replaces a leader that can't, it runs
 * a trial, in which it connects and listens itself. Otherwise, it might take over only to fail in the same way.
 */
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

  /** Tests all channels at the same time, because a leader needs a database connection for each of them at once. */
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
