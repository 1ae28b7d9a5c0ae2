import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'

/** How bad the network is, for a whole run. */
export interface NetworkQuality {
  /** Milliseconds a message takes, at least and at most. */
  readonly delayMs: readonly [number, number]
  /** Probability that a message between replicas gets lost, comes twice, or is overtaken by later ones. */
  readonly lossRate: number
  readonly duplicationRate: number
  readonly reorderRate: number
}

/** A message that is overtaken is late by so much at most. */
const overtakenMs = 20

/** Which processes run, and which messages arrive when. Processes go by their names. */
export class SimulatedNetwork {
  readonly quality: NetworkQuality
  readonly #random: Random
  readonly #running = new Map<string, ProcessInstance>()
  /** Ordered pairs `from>to` that nothing passes. */
  readonly #blocked = new Set<string>()
  readonly #cutListeners = new Set<(one: string, other: string) => void>()

  constructor(quality: NetworkQuality, random: Random) {
    this.quality = quality
    this.#random = random
  }

  /** The process listens from now on, until its life ends. */
  listen(life: ProcessInstance): void {
    this.#running.set(life.name, life)
    life.onExit(() => {
      if (this.#running.get(life.name) === life) this.#running.delete(life.name)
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
  disconnect(one: string, other: string): void {
    for (const listener of [...this.#cutListeners]) listener(one, other)
  }

  onDisconnect(life: ProcessInstance, listener: (one: string, other: string) => void): void {
    this.#cutListeners.add(listener)
    life.onExit(() => this.#cutListeners.delete(listener))
  }

  sampleDelayMs(): number {
    const [low, high] = this.quality.delayMs
    return this.#random.between(low, high)
  }

  /** The delays after which a message between replicas arrives: none when it is lost, several when it is doubled. */
  sampleDeliveries(): { delayMs: number; overtaken: boolean }[] {
    const { lossRate, duplicationRate, reorderRate } = this.quality
    const copies = this.#random.chance(lossRate) ? 0 : this.#random.chance(duplicationRate) ? 2 : 1
    return Array.from({ length: copies }, (_, copy) => {
      const overtaken = copy > 0 || this.#random.chance(reorderRate)
      return { delayMs: this.sampleDelayMs() + (overtaken ? this.#random.between(0, overtakenMs) : 0), overtaken }
    })
  }
}
