import type { NamedProductRequest, Product } from '@bazaar/contract'
import { createPutCommand, getChangedProduct } from '../product-commands.ts'
import type { ProductRouteDeps } from './deps.ts'

export type PutProductDeps = Pick<ProductRouteDeps, 'commands' | 'getPriceDecimals' | 'store'>

/** Creates, updates, or restores a product. */
export async function putProduct(deps: PutProductDeps, request: NamedProductRequest, key: string): Promise<Product> {
  const result = await deps.commands.submit(createPutCommand(request, key, deps.getPriceDecimals()))
  const product = getChangedProduct(result)

  const mayHaveOldTitle = result.isRestored && result.product !== undefined && request.title === undefined
  return mayHaveOldTitle ? ((await deps.store.retitleRestored?.(product)) ?? product) : product
}
