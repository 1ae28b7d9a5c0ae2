import type { CatalogClient } from '@bazaar/client'
import { BazaarError, type Clock } from '@bazaar/contract'
import { isTransientUpstreamError, retryUntilDeadline } from '../cluster/retry.ts'

export interface CatalogLimits {
  /** How long the front-end tries to answer a look-up before it refuses the look-up with NO_QUORUM. */
  lookupDeadlineMs: number
  /** The timeout of a request to one catalog, after which the next is tried. It must exceed the catalog's own `waitMaxMs`. */
  attemptTimeoutMs: number
}

export const defaultCatalogLimits: CatalogLimits = { lookupDeadlineMs: 10_000, attemptTimeoutMs: 500 }

export type CatalogReader = Pick<CatalogClient, 'product' | 'listProductsJSON' | 'listProductsPage' | 'changedSince'>

/** Sends requests to the catalogs with failover: tries each in turn, starting with the one that last responded. */
export class CatalogPool {
  readonly #catalogs: readonly CatalogReader[]
  readonly #clock: Clock
  readonly #limits: CatalogLimits
  #preferred = 0
  /** A hook that frontend.ts sets. It returns an error during a network partition, when the local catalog may be stale. */
  getPartitionError = (): BazaarError | null => null

  constructor(catalogs: readonly CatalogReader[], clock: Clock, limits?: Partial<CatalogLimits>) {
    this.#catalogs = catalogs
    this.#clock = clock
    this.#limits = { ...defaultCatalogLimits, ...limits }
  }

  /** Returns the deadline for a look-up that starts now. Throws if this machine cannot reach the shop's other machines. */
  createDeadline(): number {
    this.#refuseIfCutOff()
    return this.#clock.now() + this.#limits.lookupDeadlineMs
  }

  /** Calls `ask` with one catalog after another until one responds. Throws NO_QUORUM if none does before `deadline`. */
  async read<T>(
    ask: (catalog: CatalogReader, options: { timeoutMs: number }) => Promise<T>,
    deadline: number,
  ): Promise<T> {
    const patience = { clock: this.#clock, deadline, immediateAttempts: this.#catalogs.length }
    const answer = await retryUntilDeadline(patience, () => {
      this.#refuseIfCutOff()
      const asked = this.#preferred
      const catalog = this.#catalogs[asked] as CatalogReader
      return ask(catalog, { timeoutMs: this.#limits.attemptTimeoutMs }).catch(error => {
        if (isTransientUpstreamError(error) && this.#preferred === asked)
          this.#preferred = (asked + 1) % this.#catalogs.length
        throw error
      })
    })
    if (answer !== undefined) return answer

    throw new BazaarError('NO_QUORUM', `no catalog answered within ${this.#limits.lookupDeadlineMs / 1000} s`)
  }

  #refuseIfCutOff(): void {
    const error = this.getPartitionError()
    if (error !== null) throw error
  }
}
