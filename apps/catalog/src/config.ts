import { quantityMax, restockMaxMs } from '@bazaar/contract'
import { commonEnvironment, readConfig } from '@bazaar/service'
import Type from 'typebox'

const Environment = Type.Object({
  ...commonEnvironment,
  /** The file with the owner's products, which `bazaar up` has written. Without it, the shop has twelve sample products. */
  BAZAAR_PRODUCTS: Type.Optional(Type.String()),
  /** The initial stock of products that have no quantity in the product list. Restocking also uses this number. */
  BAZAAR_STOCK: Type.Integer({ minimum: 0, maximum: quantityMax, default: 100 }),
  /** If set, all sold-out products are restocked at this interval (0: never). By default only demo products are, every 10 s. */
  BAZAAR_RESTOCK_MS: Type.Optional(Type.Integer({ minimum: 0, maximum: restockMaxMs })),
})

export const readCatalogConfig = () => readConfig(Environment)
