import {
  type Clock,
  type Command,
  commandsPerRequestMax,
  every,
  expectFailure,
  type Product,
  productName,
} from '@bazaar/contract'
import type { Catalog } from './catalog.ts'
import type { CatalogProduct } from './catalog-product.ts'
import { type Commands, commandKey } from './commands.ts'

/** How often the shop restocks its sample products, in ms. The university course that Bazaar comes from asks for this. */
export const defaultIntervalMs = 10_000

/** How many units a sold-out product gets; 0 leaves it sold out. */
export type RestockLevel = (product: Readonly<CatalogProduct>) => number

/** Restocks every product to its quantity in the product list (`initial`), or to `usual` units if it has none there. */
export function restockAll(initial: readonly Product[], usual: number): RestockLevel {
  const levels = new Map(initial.map(({ name, quantity }) => [name, quantity]))
  return ({ name }) => levels.get(productName(name)) || usual
}

/** Only the twelve sample products are restocked. The owner's own products stay sold out. */
export function restockDefault(usual: number): RestockLevel {
  return ({ listed }) => (listed?.byOwner === false ? usual : 0)
}

export interface RestockParts {
  catalog: Catalog
  commands: Pick<Commands, 'execute'>
  clock: Clock
  intervalMs: number
  levelOf: RestockLevel
}

/**
 * Restocks sold-out products every `intervalMs`, and returns a function that stops the timer. If several catalogs restock the
 * same product, they send the same idempotency key, so the product is restocked only once.
 */
export function restockRegularly({ catalog, commands, clock, intervalMs, levelOf }: RestockParts): () => void {
  let isUnderWay = false

  const restock = async () => {
    isUnderWay = true
    const wanted = Array.from(catalog.products.all()).flatMap((product): Command[] => {
      const { name, quantity, index, isOffSale = false } = product
      const level = quantity === 0 && !isOffSale ? levelOf(product) : 0
      return level > 0 ? [{ type: 'restock', key: commandKey(`restock:${index}`, name), name, quantity: level }] : []
    })

    for (let at = 0; at < wanted.length; at += commandsPerRequestMax) {
      await commands.execute(wanted.slice(at, at + commandsPerRequestMax)).catch(expectFailure)
    }

    isUnderWay = false
  }

  return every(
    clock,
    () => intervalMs,
    () => {
      if (catalog.ready && !isUnderWay) void restock()
    },
  )
}
