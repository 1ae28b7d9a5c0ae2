import {
  type Clock,
  type Command,
  maxCommandsPerRequest,
  normalizeProductName,
  type Product,
  rethrowUnexpected,
  setDynamicInterval,
} from '@bazaar/contract'
import type { Catalog } from './catalog.ts'
import type { CatalogProduct } from './catalog-product.ts'
import { buildCommandKey, type CatalogCommandSender } from './command-sender.ts'

/** How often the shop restocks its sample products, in ms. The university course that Bazaar comes from asks for this. */
export const defaultRestockIntervalMs = 10_000

/** How many units a sold-out product gets; 0 leaves it sold out. */
export type RestockPolicy = (product: Readonly<CatalogProduct>) => number

/** Restocks every product to its quantity in the product list (`initial`), or to `usual` units if it has none there. */
export function restockAllPolicy(initial: readonly Product[], usual: number): RestockPolicy {
  const levels = new Map(initial.map(({ name, quantity }) => [name, quantity]))
  return ({ name }) => levels.get(normalizeProductName(name)) || usual
}

/** Only the twelve sample products are restocked. The owner's own products stay sold out. */
export function restockSamplesPolicy(usual: number): RestockPolicy {
  return ({ listed }) => (listed?.byOwner === false ? usual : 0)
}

export interface RestockDeps {
  catalog: Catalog
  commands: Pick<CatalogCommandSender, 'execute'>
  clock: Clock
  intervalMs: number
  policy: RestockPolicy
}

/**
 * Restocks sold-out products every `intervalMs`, and returns a function that stops the timer. If several catalogs restock the
 * same product, they send the same idempotency key, so the product is restocked only once.
 */
export function startRestocking({ catalog, commands, clock, intervalMs, policy }: RestockDeps): () => void {
  let isUnderWay = false

  const restock = async () => {
    isUnderWay = true
    const wanted = Array.from(catalog.products.all()).flatMap((product): Command[] => {
      const { name, quantity, index, isOffSale = false } = product
      const level = quantity === 0 && !isOffSale ? policy(product) : 0
      return level > 0
        ? [{ type: 'restock', key: buildCommandKey(`restock:${index}`, name), name, quantity: level }]
        : []
    })

    for (let at = 0; at < wanted.length; at += maxCommandsPerRequest) {
      await commands.execute(wanted.slice(at, at + maxCommandsPerRequest)).catch(rethrowUnexpected)
    }

    isUnderWay = false
  }

  return setDynamicInterval(
    clock,
    () => intervalMs,
    () => {
      if (catalog.isReady && !isUnderWay) void restock()
    },
  )
}
