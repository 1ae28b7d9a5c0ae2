import { ConfigError, commonEnvSchema, readConfig } from '@bazaar/service'
import Type from 'typebox'

/** The URL of the shop's database, or '' if the orders are stored in files. */
export const readDatabaseUrl = (): string => process.env.BAZAAR_DATABASE ?? ''

export function readOrderConfig(variables: Readonly<Record<string, string | undefined>> = process.env) {
  const environment = readConfig(
    Type.Object({ ...commonEnvSchema, BAZAAR_DATABASE: Type.String({ default: '' }) }),
    variables,
  )
  const {
    BAZAAR_NAME: name,
    BAZAAR_DATA: dataDirectory,
    BAZAAR_REPLICAS: replicaCount,
    BAZAAR_DATABASE: databaseUrl,
  } = environment

  // The name of another service, such as catalog-1, gives NaN, which the check below refuses.
  const id = Number(name.replace(/^order-/, ''))
  if (!(id <= replicaCount)) {
    throw new ConfigError(`BAZAAR_NAME must be order-1..order-${replicaCount}, got ${JSON.stringify(name)}`)
  }

  const isMultiNode = environment.BAZAAR_ON_MACHINES === 1
  return {
    name,
    id,
    dataDirectory,
    replicaCount,
    supervised: environment.BAZAAR_SUPERVISED === 1,
    databaseUrl,
    isMultiNode,
  }
}
