import { catalogSettings } from '@bazaar/contract'
import { commonEnvSchema, readConfig, readSettingsFromEnv } from '@bazaar/service'
import Type from 'typebox'

const CatalogEnv = Type.Object({
  ...commonEnvSchema,
  /** The owner's product list, as written by `bazaar up`. Without it, the shop has twelve sample products. */
  BAZAAR_PRODUCTS: Type.Optional(Type.String()),
  /** More rows of that list, which apply only to products that the shop already has. */
  BAZAAR_PRODUCT_UPDATES: Type.Optional(Type.String()),
})

export function readCatalogConfig(variables: Readonly<Record<string, string | undefined>> = process.env) {
  const settings = readSettingsFromEnv(variables, catalogSettings)
  const env = readConfig(CatalogEnv, variables)

  return {
    ...settings,
    name: env.BAZAAR_NAME,
    dataDirectory: env.BAZAAR_DATA,
    replicaCount: env.BAZAAR_REPLICAS,
    supervised: env.BAZAAR_SUPERVISED === 1,
    isMultiNode: env.BAZAAR_ON_MACHINES === 1,
    productsFile: env.BAZAAR_PRODUCTS,
    productUpdatesFile: env.BAZAAR_PRODUCT_UPDATES,
  }
}
