import type { Listing, Product } from '@bazaar/contract'
import { maxListingsPerRequest } from '@bazaar/contract/store/listing-rules'
import type { ShopConnection } from '../shop/shop-connection.ts'

const productsPerPage = 1_000

export const fetchAllProducts = (shop: ShopConnection): Promise<Product[]> =>
  fetchAllPages(shop, `/products?limit=${productsPerPage}`)

export const fetchArchivedProducts = (shop: ShopConnection): Promise<Product[]> =>
  fetchAllPages(shop, `/products?offSale&limit=${productsPerPage}`)

export const fetchAllListings = (shop: ShopConnection): Promise<Listing[]> =>
  fetchAllPages(shop, `/listings?limit=${maxListingsPerRequest}`)

async function fetchAllPages<Item>({ requester }: ShopConnection, path: string): Promise<Item[]> {
  const items: Item[] = []
  let cursorParam = ''

  while (true) {
    const page: { data: Item[]; next: string | null } = await requester.get(`${path}${cursorParam}`)
    items.push(...page.data)
    if (page.next === null) return items
    cursorParam = `&after=${encodeURIComponent(page.next)}`
  }
}
