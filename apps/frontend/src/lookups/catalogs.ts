import type { CatalogClient } from '@bazaar/client'
import { BazaarError, type Clock } from '@bazaar/contract'
import { askUntil, isTransient } from '../retry.ts'

export interface CatalogLimits {
  /** How long the front-end tries to answer a look-up before it refuses the look-up with NO_QUORUM. */
  lookupDeadlineMs: number
  /** How long a catalog may take to answer before the next one is asked. This is longer than a catalog waits for the log. */
  attemptTimeoutMs: number
}

export const catalogLimits: CatalogLimits = { lookupDeadlineMs: 10_000, attemptTimeoutMs: 500 }

export type CatalogReads = Pick<CatalogClient, 'product' | 'productsText' | 'productsPage' | 'changedSince'>

/** Asks the catalogs one after the other until one answers. It begins with the one that answered last. */
export class Catalogs {
  readonly #catalogs: readonly CatalogReads[]
  readonly #clock: Clock
  readonly #limits: CatalogLimits
  #preferred = 0
  /** Returns an error while this machine cannot reach the other machines of its shop. Its catalog has an old stock then. */
  cutOff = (): BazaarError | null => null

  constructor(catalogs: readonly CatalogReads[], clock: Clock, limits?: Partial<CatalogLimits>) {
    this.#catalogs = catalogs
    this.#clock = clock
    this.#limits = { ...catalogLimits, ...limits }
  }

  /** When a look-up that begins now is given up. Throws at once if this machine is cut off. */
  deadline(): number {
    this.#refuseIfCutOff()
    return this.#clock.now() + this.#limits.lookupDeadlineMs
  }

  /**
   * Returns the first answer that a catalog gives to `ask`.
   *
   * @throws BazaarError NO_QUORUM if no catalog answers before `deadline`; the catalog's own error if it refuses the request
   */
  async read<T>(ask: (catalog: CatalogReads, options: { timeoutMs: number }) => Promise<T>, deadline: number): Promise<T> {
    // Each catalog is asked once before the first pause.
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
