import { type Replicas, statusesOf } from '@bazaar/client'
import { type Clock, type OrderStatus, Positions, sleep } from '@bazaar/contract'

/** How long replicas may take to tell the positions of entries, and how long to wait before they are asked again. */
const askMs = 250
/** How often the front-end asks whether the shop's database has lost entries. */
const watchMs = 1000

/** The positions of log entries, which readers of events get as ids. They jump only where the log has lost entries. */
export class KnownPositions extends Positions {
  readonly #replicas: Replicas<'status'>
  readonly #clock: Clock
  #isInDatabase = false

  constructor(replicas: Replicas<'status'>, clock: Clock) {
    super()
    this.#replicas = replicas
    this.#clock = clock
  }

  /** Asks a replica that has applied the log up to `index` for the positions. */
  async learn(index: number, signal: AbortSignal): Promise<void> {
    const isCurrent = ({ appliedIndex }: OrderStatus) => appliedIndex >= index
    for (; !signal.aborted; await sleep(this.#clock, askMs, signal)) {
      const current = [...(await statusesOf(this.#replicas, askMs, all => all.some(isCurrent))).values()].find(isCurrent)
      if (current === undefined) continue
      this.steps.push(...(current.steps ?? []))
      this.#isInDatabase = current.confirmed !== undefined
      return
    }
  }

  /** Throws if a database loses entries while the shop runs. The front-end must then start again, because it may have shown them. */
  async watch(signal: AbortSignal): Promise<void> {
    for (; this.#isInDatabase && !signal.aborted; await sleep(this.#clock, watchMs, signal)) {
      const leader = [...(await statusesOf(this.#replicas, askMs)).values()].find(({ confirmed }) => confirmed)
      const step = leader?.steps?.at(-1)
      if (step !== undefined && this.of(step.index) !== step.position) throw new Error('the database has lost entries of the log')
    }
  }
}
