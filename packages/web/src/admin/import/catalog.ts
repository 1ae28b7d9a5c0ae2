import type { Listing, Product, ShopInfo } from '@bazaar/contract'
import { maxProductsPerPage } from '@bazaar/contract/api/limits'
import { looksLikeSample } from '@bazaar/contract/rules/samples'
import { maxListingsPerRequest } from '@bazaar/contract/store/listing-rules'
import { fetchSoldInTestMode } from '@bazaar/products/apply'
import { ApiRequestError, apiGet, apiGetAll } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { fetchSalesWithoutPayments } from '../sales/report-loader.ts'
import { archivedProducts } from '../state/product-state.ts'
import { syncProducts } from '../state/product-sync.ts'
import { today } from '../state/time-zone.ts'

export interface ProductsAndListings {
  products: Product[]
  listings: Listing[]
}

/** Loads everything that an export contains. */
export async function fetchProductsAndListings(): Promise<ProductsAndListings> {
  const [products, listings] = await Promise.all([
    apiGetAll(`/products?limit=${maxProductsPerPage}`),
    apiGetAll(`/listings?limit=${maxListingsPerRequest}`),
  ])
  return { products, listings }
}

/** The page's own copy may be outdated, and a server that is still starting names no samples. */
export async function fetchLoadedShopInfo(): Promise<ShopInfo> {
  const { data } = await apiGet('/page/shop')
  if (!data.isLoaded) throw new ApiRequestError('NO_QUORUM', t('The shop is still starting. Try again.'))
  return data
}

export interface ImportCatalog extends ProductsAndListings {
  archived: Product[]
  exportId: string | null
  editedCells?: string[]
  soldInTestMode: ReadonlySet<string>
}

/** Loads everything that an import is compared with. */
export async function fetchImportCatalog(): Promise<ImportCatalog> {
  const fetchSalesSince = (from: string) => fetchSalesWithoutPayments([from, today.peek()])
  const [catalog, { data }, soldInTestMode] = await Promise.all([
    fetchProductsAndListings(),
    apiGet('/page/export-id'),
    apiGet('/store').then(store => fetchSoldInTestMode(store.data, fetchSalesSince)),
    syncProducts(),
  ])
  return { ...catalog, ...data, archived: listRestorableProducts(), soldInTestMode }
}

/** An archived sample's stock was never real, so a product with its name counts as new. */
export const listRestorableProducts = (): Product[] =>
  [...archivedProducts.peek().values()].filter(product => !looksLikeSample(product))
