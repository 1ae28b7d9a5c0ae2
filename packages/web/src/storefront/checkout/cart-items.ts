/** Loads the cart's products, and works out what the customer can have of each. */

import type { CartItem } from '@bazaar/contract'
import { maxCartLookupItems } from '@bazaar/contract/store/cart-delivery'
import { computed, signal } from '@preact/signals'
import { getAnonymously, reloadStorefrontInfo } from '../state/live-data.ts'
import { isUpcoming, storeState } from '../state/store-info.ts'
import { cart, cartCount, countOwnUnits, rememberTitles } from './cart.ts'

/** By name. Null for a product that is no longer for sale. */
export const cartItems = signal<ReadonlyMap<string, CartItem | null>>(new Map())

export interface CartLine {
  readonly name: string
  readonly item: CartItem | null
  /** The complete title, with the variant. */
  readonly title: string
  readonly requested: number
  /** The most that this customer can order, including the units that are already reserved for them. */
  readonly max: number
  readonly quantity: number
}

/** Returns the items in the order of `names`. */
export async function loadCartItems(names = Object.keys(cart.value.units)): Promise<(CartItem | null)[]> {
  const items: (CartItem | null)[] = []
  let state = ''

  do {
    const batch = names.slice(items.length, items.length + maxCartLookupItems)
    const query = new URLSearchParams(batch.map(name => ['name', name]))
    const response = await getAnonymously(`/page/cart?${query}`)
    items.push(...response.data)
    state = response.state
  } while (items.length < names.length)

  cartItems.value = new Map([...cartItems.value, ...names.map((name, index) => [name, items[index] ?? null] as const)])
  rememberTitles(items.flatMap(item => (item ? [[item.name, formatItemTitle(item)] as const] : [])))
  if (state !== storeState.value) await reloadStorefrontInfo()

  return items
}

export function updateCartItem(name: string, change: Partial<CartItem>): void {
  const item = cartItems.value.get(name)
  if (item) cartItems.value = new Map(cartItems.value).set(name, { ...item, ...change })
}

export const formatItemTitle = ({ title, variant }: Pick<CartItem, 'title' | 'variant'>): string =>
  variant ? `${title} - ${variant}` : title

export function getMaxQuantity({ name, available, limit }: CartItem): number {
  return Math.min(available + (countOwnUnits().get(name) ?? 0), limit)
}

/** Adds up `countOwnUnits` by the link of each loaded item's listing. */
export function countOwnUnitsByListing(): ReadonlyMap<string, number> {
  const unitsByLink = new Map<string, number>()
  for (const [name, units] of countOwnUnits()) {
    const link = cartItems.value.get(name)?.link
    if (link !== undefined) unitsByLink.set(link, (unitsByLink.get(link) ?? 0) + units)
  }

  return unitsByLink
}

export const isCartLoaded = computed(() => Object.keys(cart.value.units).every(name => cartItems.value.has(name)))

export const cartLines = computed((): CartLine[] =>
  Object.entries(cart.value.units).flatMap(([name, requested]) => {
    const item = cartItems.value.get(name)
    if (item === undefined) return []

    const max = item === null ? 0 : getMaxQuantity(item)
    const title = item ? formatItemTitle(item) : (new Map(cart.value.titles).get(name) ?? name)

    return [{ name, item, title, requested, max, quantity: Math.min(requested, max) }]
  }),
)

/** The lines that ask for more units than are available or allowed. */
export const reducedLines = computed(() => cartLines.value.filter(({ requested, quantity }) => quantity < requested))

/** The number on the cart's link: what the cart prices. An item that isn't loaded counts with its stored units. */
export const pricedCartCount = computed(() =>
  reducedLines.value.reduce((count, { requested, quantity }) => count - (requested - quantity), cartCount.value),
)

/** The first line that isn't on sale yet. */
export const upcomingLine = computed(() => cartLines.value.find(({ item }) => isUpcoming(item?.opens ?? null)))

/** What a checkout would order. */
export const orderableLines = computed(() =>
  cartLines.value.flatMap(({ name, item, quantity }) =>
    item !== null && quantity > 0 ? [{ ...item, name, quantity }] : [],
  ),
)
