import { maxQuantity, maxRestockIntervalMs } from '@bazaar/contract'
import { commonEnvSchema, readConfig } from '@bazaar/service'
import Type from 'typebox'

const Environment = Type.Object({
  ...commonEnvSchema,
  /** The owner's product list, as written by `bazaar up`. Without it, the shop has twelve sample products. */
  BAZAAR_PRODUCTS: Type.Optional(Type.String()),
  /** The initial stock of products that have no quantity in the product list. Restocking also uses this number. */
  BAZAAR_STOCK: Type.Integer({ minimum: 0, maximum: maxQuantity, default: 100 }),
  /** How often sold-out products are restocked (0: never). If unset, only sample products are restocked, every 10 s. */
  BAZAAR_RESTOCK_MS: Type.Optional(Type.Integer({ minimum: 0, maximum: maxRestockIntervalMs })),
})

export const readCatalogConfig = () => readConfig(Environment)
