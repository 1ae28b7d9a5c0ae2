import type { CatalogClient } from '@bazaar/client'
import { BazaarError, type Clock } from '@bazaar/contract'
import { askUntil, isTransient } from '../retry.ts'

export interface CatalogLimits {
  /** How long the front-end tries to answer a look-up before it refuses the look-up with NO_QUORUM. */
  lookupDeadlineMs: number
  /** The timeout of a request to one catalog, after which the next is tried. It must exceed the catalog's own `waitMaxMs`. */
  attemptTimeoutMs: number
}

export const catalogLimits: CatalogLimits = { lookupDeadlineMs: 10_000, attemptTimeoutMs: 500 }

export type CatalogReads = Pick<CatalogClient, 'product' | 'productsText' | 'productsPage' | 'changedSince'>

/** Sends requests to the catalogs with failover: tries each in turn, starting with the one that last responded. */
export class Catalogs {
  readonly #catalogs: readonly CatalogReads[]
  readonly #clock: Clock
  readonly #limits: CatalogLimits
  #preferred = 0
  /** A hook that frontend.ts sets. It returns an error during a network partition, when the local catalog may be stale. */
  cutOff = (): BazaarError | null => null

  constructor(catalogs: readonly CatalogReads[], clock: Clock, limits?: Partial<CatalogLimits>) {
    this.#catalogs = catalogs
    this.#clock = clock
    this.#limits = { ...catalogLimits, ...limits }
  }

  /** Returns the deadline for a look-up that starts now. Throws if this machine cannot reach the shop's other machines. */
  deadline(): number {
    this.#refuseIfCutOff()
    return this.#clock.now() + this.#limits.lookupDeadlineMs
  }

  /** Calls `ask` with one catalog after another until one responds. Throws NO_QUORUM if none does before `deadline`. */
  async read<T>(
    ask: (catalog: CatalogReads, options: { timeoutMs: number }) => Promise<T>,
    deadline: number,
  ): Promise<T> {
    const patience = { clock: this.#clock, deadline, quickAttempts: this.#catalogs.length }
    const answer = await askUntil(patience, () => {
      this.#refuseIfCutOff()
      const asked = this.#preferred
      const catalog = this.#catalogs[asked] as CatalogReads
      return ask(catalog, { timeoutMs: this.#limits.attemptTimeoutMs }).catch(error => {
        if (isTransient(error) && this.#preferred === asked) this.#preferred = (asked + 1) % this.#catalogs.length
        throw error
      })
    })
    if (answer !== undefined) return answer

    throw new BazaarError('NO_QUORUM', `no catalog answered within ${this.#limits.lookupDeadlineMs / 1000} s`)
  }

  #refuseIfCutOff(): void {
    const error = this.cutOff()
    if (error !== null) throw error
  }
}
