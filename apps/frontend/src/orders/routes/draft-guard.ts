import { createUnknownProductError, normalizeProductName } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { OrderRouteDeps } from './deps.ts'
import { findSku } from './find-sku.ts'

/** How many names are remembered to be SKUs. Any other name costs a lookup. */
const maxKnownSkus = 10_000

type DraftGuardDeps = Pick<OrderRouteDeps, 'drafts' | 'cache' | 'queries'>

/** Keeps callers without a token from ordering a draft, by its SKU or by its title. The leader knows no drafts. */
export class DraftGuard {
  readonly #deps: DraftGuardDeps
  /** Names that a lookup has shown to be SKUs. A SKU outranks any title, so such a name always means that product. */
  readonly #knownSkus = new LRUCache<string, true>({ max: maxKnownSkus })

  constructor(deps: DraftGuardDeps) {
    this.#deps = deps
  }

  /** Needs no lookup, and settles most orders. False means unknown, so call `assertPublic` then. */
  isKnownToBePublic(name: string): boolean {
    const { drafts } = this.#deps
    return drafts.size === 0 || (this.#knownSkus.get(name) === true && !drafts.has(name))
  }

  /** @throws BazaarError `PRODUCT_NOT_FOUND` for a draft, exactly as for a product that doesn't exist */
  async assertPublic(name: string, key: string): Promise<void> {
    const { drafts, queries } = this.#deps

    const sku = await findSku(this.#deps, name)
    if (sku === name) this.#knownSkus.set(name, true)
    if (sku !== null && !drafts.has(sku)) return

    // A retry is let through even if its product has become a draft, because the leader returns the existing order.
    if ((await queries.execute({ key })) === null) throw createUnknownProductError(normalizeProductName(name))
  }
}
