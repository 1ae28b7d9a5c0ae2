import type { CartItem } from '@bazaar/contract'
import { isBeforeLaunch } from '@bazaar/contract/store/launch-time'
import type { ProductCache } from '../../../products/cache.ts'
import type { Listings } from '../listings/listings.ts'
import type { OnlineStore } from '../settings/online-store.ts'

export interface CartItemDeps {
  readonly store: OnlineStore
  readonly listings: Listings
  readonly cache: Pick<ProductCache, 'getProduct'>
}

/** Describes products for the cart, in the order of `names`. Null stands for one that customers can't see. */
export async function findCartItems(deps: CartItemDeps, names: readonly string[]): Promise<(CartItem | null)[]> {
  // A link from another website may name its one product by title. Longer lists never send unknown names to a catalog.
  const [onlyName] = names.length === 1 ? names : []
  const product = onlyName === undefined ? null : await deps.cache.getProduct(onlyName)

  return Promise.all((product === null ? names : [product.name]).map(name => findCartItem(deps, name)))
}

async function findCartItem({ store, listings, cache }: CartItemDeps, name: string): Promise<CartItem | null> {
  const listing = listings.findBySku(name)
  if (!listing?.variant || listing.isDraft) return null

  // The cache already knows of a reservation that this customer made a moment ago.
  const product = await cache.getProduct(name)
  if (product === null) return null

  const { id, title, link, image, delivery, extraShipping, opens, variant } = listing
  return {
    name,
    title,
    variant: variant.values.join(' / '),
    link,
    image: variant.image ?? image,
    delivery,
    extraShipping,
    opens: isBeforeLaunch(opens, Date.now()) ? opens : null,
    price: product.price,
    available: product.quantity,
    inCarts: variant.inCarts,
    limit: Math.min(product.perCustomer ?? Number.POSITIVE_INFINITY, store.settings.maxItemsPerProduct),
    alternative:
      product.quantity === 0 && variant.values.length > 0 ? await findAlternative(listings, id, name) : undefined,
  }
}

/** Prefers the next variant in the seller's order, which is usually one size larger. */
async function findAlternative(
  listings: CartItemDeps['listings'],
  listingId: string,
  soldOutName: string,
): Promise<CartItem['alternative']> {
  const variants = (await listings.get(listingId))?.variants ?? []
  const index = variants.findIndex(({ name }) => name === soldOutName)
  const candidates = [...variants.slice(index + 1), ...variants.slice(0, index).reverse()]

  const found = candidates.find(({ available }) => available > 0)
  return found && { name: found.name, variant: found.values.join(' / ') }
}
