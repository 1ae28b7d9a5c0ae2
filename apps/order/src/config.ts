import { ConfigError, commonEnvironment, readConfig } from '@bazaar/service'
import Type from 'typebox'

/** The URL of the shop's database, or '' if the orders are stored in files. */
export const databaseConfig = (): string => process.env.BAZAAR_DATABASE ?? ''

export function orderConfig(variables: Readonly<Record<string, string | undefined>> = process.env) {
  const environment = readConfig(
    Type.Object({ ...commonEnvironment, BAZAAR_DATABASE: Type.String({ default: '' }) }),
    variables,
  )
  const { BAZAAR_NAME: name, BAZAAR_DATA: data, BAZAAR_REPLICAS: replicas, BAZAAR_DATABASE: database } = environment

  // The name of another service, such as catalog-1, gives NaN, which the check below refuses.
  const id = Number(name.replace(/^order-/, ''))
  if (!(id <= replicas)) {
    throw new ConfigError(`BAZAAR_NAME must be order-1..order-${replicas}, got ${JSON.stringify(name)}`)
  }

  const isOnMachines = environment.BAZAAR_ON_MACHINES === 1
  return { name, id, data, replicas, supervised: environment.BAZAAR_SUPERVISED === 1, database, isOnMachines }
}
