import { get } from 'node:http'
import { json } from 'node:stream/consumers'
import { type Clock, sleep } from '@bazaar/contract'
import { Impairment, type LeaderDuty } from './log/leader-duty.ts'

const checkIntervalMs = 2500

/** A frontend that is silent for this long is hung or down. One that restarts or is overloaded responds sooner. */
const maxSilenceMs = 20_000

/** Watches the frontend on this replica's server, which runs the background jobs while this replica leads. */
export class FrontendWatch implements LeaderDuty {
  readonly impairment = Impairment.noFrontend
  readonly #ping: () => Promise<void>
  readonly #clock: Clock
  /** Counts checks rather than time, so that a pause of this replica doesn't count against the frontend. */
  #checksSinceResponse = 1

  constructor(ping: () => Promise<void>, clock: Clock) {
    this.#ping = ping
    this.#clock = clock
  }

  get failure(): string | null {
    const isSilent = this.#checksSinceResponse * checkIntervalMs > maxSilenceMs
    return isSilent ? `this server's frontend hasn't responded for ${maxSilenceMs / 1000} s` : null
  }

  isWorking(): boolean {
    return this.#checksSinceResponse <= 1
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#checksSinceResponse++
      void this.#check()
      await sleep(this.#clock, checkIntervalMs, signal)
    }
  }

  async #check(): Promise<void> {
    try {
      await this.#ping()
      this.#checksSinceResponse = 0
    } catch {
      // A frontend that is down is as silent as one that hangs.
    }
  }
}

/** Resolves with the body of any response. The shared client would cost every replica memory for this one request. */
export function pingFrontend(socketPath: string, path: string): Promise<object> {
  return new Promise((resolve, reject) => {
    const options = { socketPath, path, agent: false, signal: AbortSignal.timeout(maxSilenceMs) }
    get(options, response => resolve(json(response) as Promise<object>)).on('error', reject)
  })
}
