/** The shop may change while the seller reads an import's preview. Applying the old plan would undo those changes. */
import type { ShopProduct } from '../model/types.ts'
import type { CurrentShop } from './exported-rows.ts'
import type { ImportPlan } from './import-plan.ts'
import type { ProductFile } from './product-file.ts'

export interface ImportPreview<Shop extends CurrentShop = CurrentShop> {
  shop: Shop
  file: ProductFile
  plan: ImportPlan
}

/**
 * Plans again for the `latest` state of the shop. The result must be shown first if `isChanged`. Products keep the
 * stock that the first preview saw, because a count that started from a later stock would undo the sales in between.
 */
export async function refreshPreview<Shop extends CurrentShop, Preview extends ImportPreview<Shop>>(
  shown: Preview,
  latest: Shop,
  createPreview: (shop: Shop) => Preview | Promise<Preview>,
): Promise<{ preview: Preview; isChanged: boolean }> {
  const seen = new Map(listProducts(shown.shop).map(product => [product.name, product]))
  const keepStock = (product: ShopProduct) => {
    const { quantity, onShelf, shortage, counts } = seen.get(product.name) ?? product
    return { ...product, quantity, onShelf, shortage, counts }
  }

  const shop = { ...latest, products: latest.products.map(keepStock), archived: latest.archived.map(keepStock) }
  if (describeShop(shop) === describeShop(shown.shop)) return { preview: shown, isChanged: false }

  const preview = await createPreview(shop)
  return { preview, isChanged: describePreview(preview) !== describePreview(shown) }
}

const listProducts = ({ products, archived }: CurrentShop): ShopProduct[] => [...products, ...archived]

const omitStock = ({ name, sku, title, price, perCustomer }: ShopProduct) => [name, sku, title, price, perCustomer]

function describeShop({ products, archived, listings, editedCells }: CurrentShop): string {
  return JSON.stringify([products.map(omitStock), archived.map(omitStock), listings, editedCells])
}

/** Returns a text that changes with what the import would save, replace, or leave out. */
function describePreview({ shop, file, plan }: ImportPreview): string {
  const { changes, counts, gone, listings } = plan
  const names = new Set([...changes, ...counts].map(({ name }) => name))
  const ids = new Set(listings.map(({ id }) => id))
  const replaced = [
    listProducts(shop).flatMap(product => (names.has(product.name) ? [omitStock(product)] : [])),
    shop.listings.filter(({ id }) => ids.has(id)),
  ]

  const leftOut = [plan.reminders, plan.skipNotes, file.reminders, file.errors, file.draftErrors]
  return JSON.stringify([changes, counts, gone, listings, replaced, leftOut])
}
