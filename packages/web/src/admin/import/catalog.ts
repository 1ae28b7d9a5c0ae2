import type { Listing, Product } from '@bazaar/contract'
import { maxProductsPerPage } from '@bazaar/contract/api/limits'
import { maxListingsPerRequest } from '@bazaar/contract/store/listing-rules'
import { apiGetAll } from '../../shared/api.ts'

export interface ProductsAndListings {
  products: Product[]
  listings: Listing[]
}

/** Loads everything that an import is compared with, or that an export contains. */
export async function fetchProductsAndListings(): Promise<ProductsAndListings> {
  const [products, listings] = await Promise.all([
    apiGetAll(`/products?limit=${maxProductsPerPage}`),
    apiGetAll(`/listings?limit=${maxListingsPerRequest}`),
  ])
  return { products, listings }
}
