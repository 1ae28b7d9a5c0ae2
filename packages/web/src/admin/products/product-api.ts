import type { Product } from '@bazaar/contract'
import { apiGetAll } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { formatInteger } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { getProductTitle, indexByName, products } from '../shop-state.ts'

/** The result of counting a product. `seen` is the quantity that the shop expected at the time. */
type StockCorrection = { name: string; counted: number; seen: number }

export const getProductPath = (name: string): string => `/products/${encodeURIComponent(name)}`

export const fetchInactiveProducts = (): Promise<Product[]> => apiGetAll('/products?offSale&limit=1000')

/** Changes the stock by `counted` minus `seen`, so sales made since the count aren't undone. */
export function saveStockCount({ name, ...body }: StockCorrection): Promise<{ data: Product }> {
  const values = { units: formatInteger(body.counted), product: getProductTitle(name) }
  return sendMutation(t('{units} {product} counted', values), 'POST', `${getProductPath(name)}/stock`, body)
}

/** Returns the corrections that bring existing products to the target quantities. New products need none. */
export async function getStockCorrections(
  targets: readonly { name: string; quantity?: number }[],
): Promise<StockCorrection[]> {
  const inactiveProducts = await fetchInactiveProducts()
  const existing = indexByName([...inactiveProducts, ...products.peek().values()])

  return targets.flatMap(({ name, quantity }) => {
    const product = existing.get(name)
    const onHand = product?.onShelf ?? product?.quantity
    if (quantity === undefined || onHand === undefined || quantity === onHand) return []
    return [{ name, counted: quantity, seen: onHand }]
  })
}
