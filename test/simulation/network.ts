import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'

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
  readonly #running = new Map<string, ProcessInstance>()
  /** The blocked links, each written as `from>to`. */
  readonly #blocked = new Set<string>()
  readonly #disconnectListeners = new Set<(first: string, second: string) => void>()

  constructor(quality: NetworkQuality, random: Random) {
    this.quality = quality
    this.#random = random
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
    this.#blocked.add(`${from}>${to}`)
  }

  unblock(pairs: readonly (readonly [string, string])[]): void {
    for (const [from, to] of pairs) this.#blocked.delete(`${from}>${to}`)
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.has(`${from}>${to}`)
  }

  heal(): void {
    this.#blocked.clear()
  }

  /** Closes the connections between two processes. */
  disconnect(first: string, second: string): void {
    for (const listener of [...this.#disconnectListeners]) listener(first, second)
  }

  onDisconnect(instance: ProcessInstance, listener: (first: string, second: string) => void): void {
    this.#disconnectListeners.add(listener)
    instance.onExit(() => this.#disconnectListeners.delete(listener))
  }

  sampleDelayMs(): number {
    const [low, high] = this.quality.delayMs
    return this.#random.between(low, high)
  }

  /** Draws the deliveries of a message between replicas: none if it's lost, and two if it's duplicated. */
  sampleDeliveries(): { delayMs: number; overtaken: boolean }[] {
    const { lossRate, duplicationRate, reorderRate } = this.quality
    if (this.#random.chance(lossRate)) return []

    const copies = this.#random.chance(duplicationRate) ? 2 : 1
    return Array.from({ length: copies }, (_, copy) => {
      const overtaken = copy > 0 || this.#random.chance(reorderRate)
      return { delayMs: this.sampleDelayMs() + (overtaken ? this.#random.between(0, maxReorderDelayMs) : 0), overtaken }
    })
  }
}
