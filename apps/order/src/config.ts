import { ConfigError, commonEnvironment, readConfig } from '@bazaar/service'
import Type from 'typebox'

/** The address of the shop's database, or '' if files keep the orders. Tools that need no other setting use this function. */
export const databaseConfig = (): string => process.env.BAZAAR_DATABASE ?? ''

/**
 * Reads the settings of an order replica from the environment. `id` is the number in the replica's name. `database` is the address of
 * the database that keeps the orders, or '' if files in the data folder keep them.
 *
 * @throws ConfigError naming the variable, the rule and the value
 */
export function orderConfig(variables: Readonly<Record<string, string | undefined>> = process.env) {
  const environment = readConfig(Type.Object({ ...commonEnvironment, BAZAAR_DATABASE: Type.String({ default: '' }) }), variables)
  const { BAZAAR_NAME: name, BAZAAR_DATA: data, BAZAAR_REPLICAS: replicas, BAZAAR_DATABASE: database } = environment
  // The name of another service, such as catalog-1, gives NaN, which the check below refuses.
  const id = Number(name.replace(/^order-/, ''))
  if (!(id <= replicas)) {
    throw new ConfigError(`BAZAAR_NAME must be order-1..order-${replicas}, got ${JSON.stringify(name)}`)
  }
  const isOnMachines = environment.BAZAAR_ON_MACHINES === 1
  return { name, id, data, replicas, supervised: environment.BAZAAR_SUPERVISED === 1, database, isOnMachines }
}
