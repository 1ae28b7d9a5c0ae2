import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { Scheduler } from './scheduler.ts'

/** How unreliable the network is. It stays the same for a whole run. */
export interface NetworkQuality {
  /** The minimum and maximum delay of a message. */
  readonly delayMs: readonly [number, number]
  /** The probabilities that a message between replicas is lost, duplicated, or overtaken by later ones. */
  readonly lossRate: number
  readonly duplicationRate: number
  readonly reorderRate: number
}

/** The longest extra delay of a message that is overtaken. */
const maxReorderDelayMs = 20

/** Tracks which processes are running, by name, and decides whether and when their messages arrive. */
export class SimulatedNetwork {
  readonly quality: NetworkQuality
  readonly #random: Random
  readonly #scheduler: Scheduler
  readonly #running = new Map<string, ProcessInstance>()
  /** The blocked links, each written as `from>to`, with the transmissions that wait for them. */
  readonly #blocked = new Map<string, (() => void)[]>()
  /** When the last transmission on each link arrives. */
  readonly #lastArrivals = new Map<string, number>()
  /** The extra delay of the messages from and to each process whose links are slow. */
  readonly slowLinks = new Map<string, number>()
  readonly #disconnectListeners = new Set<(first: string, second: string) => void>()

  constructor(quality: NetworkQuality, random: Random, scheduler: Scheduler) {
    this.quality = quality
    this.#random = random
    this.#scheduler = scheduler
  }

  /** Makes a process reachable until it exits. */
  listen(instance: ProcessInstance): void {
    this.#running.set(instance.name, instance)
    instance.onExit(() => {
      if (this.#running.get(instance.name) === instance) this.#running.delete(instance.name)
    })
  }

  findProcess(name: string): ProcessInstance | null {
    return this.#running.get(name) ?? null
  }

  block(from: string, to: string): void {
    if (!this.isBlocked(from, to)) this.#blocked.set(`${from}>${to}`, [])
  }

  unblock(pairs: readonly (readonly [string, string])[]): void {
    for (const [from, to] of pairs) this.#open(`${from}>${to}`)
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.has(`${from}>${to}`)
  }

  heal(): void {
    this.slowLinks.clear()
    for (const link of this.#blocked.keys()) this.#open(link)
  }

  #open(link: string): void {
    const waiting = this.#blocked.get(link) ?? []
    this.#blocked.delete(link)
    for (const transmit of waiting) transmit()
  }

  /** Sends something as TCP does: in order, and never lost. A blocked link delays it until the link is open again. */
  transmit(from: string, to: string, onArrival: () => void): void {
    const link = `${from}>${to}`
    const waiting = this.#blocked.get(link)
    if (waiting !== undefined) {
      waiting.push(() => this.transmit(from, to, onArrival))
      return
    }

    const arrival = Math.max(this.#lastArrivals.get(link) ?? 0, this.#scheduler.now + this.sampleDelayMs(from, to))
    this.#lastArrivals.set(link, arrival)
    this.#scheduler.at(arrival, onArrival)
  }

  /** Closes the connections between two processes. */
  disconnect(first: string, second: string): void {
    for (const listener of [...this.#disconnectListeners]) listener(first, second)
  }

  /** Calls `listener` when the connections between two processes close. Returns a function that removes it. */
  onDisconnect(one: string, other: string, listener: () => void): () => void {
    const filter = (first: string, second: string): void => {
      if ((first === one && second === other) || (first === other && second === one)) listener()
    }

    this.#disconnectListeners.add(filter)
    return () => this.#disconnectListeners.delete(filter)
  }

  sampleDelayMs(from: string, to: string): number {
    const [low, high] = this.quality.delayMs
    return this.#random.between(low, high) + Math.max(this.slowLinks.get(from) ?? 0, this.slowLinks.get(to) ?? 0)
  }

  /** Draws the deliveries of a message between replicas: none if it's lost, and two if it's duplicated. */
  sampleDeliveries(from: string, to: string): { delayMs: number; overtaken: boolean }[] {
    const { lossRate, duplicationRate, reorderRate } = this.quality
    if (this.#random.chance(lossRate)) return []

    const copies = this.#random.chance(duplicationRate) ? 2 : 1
    return Array.from({ length: copies }, (_, copy) => {
      const overtaken = copy > 0 || this.#random.chance(reorderRate)
      const reorderDelayMs = overtaken ? this.#random.between(0, maxReorderDelayMs) : 0
      return { delayMs: this.sampleDelayMs(from, to) + reorderDelayMs, overtaken }
    })
  }
}
