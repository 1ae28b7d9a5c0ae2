import { getProcessName } from '@bazaar/contract'
import { ConfigError, commonEnvSchema, readConfig } from '@bazaar/service'
import Type from 'typebox'

/** The URL of the shop's database, or '' if the orders are stored in files. */
export const readDatabaseUrl = (): string => process.env.BAZAAR_DATABASE ?? ''

const OrderEnv = Type.Object({
  ...commonEnvSchema,
  BAZAAR_DATABASE: Type.String({ default: '' }),
  /** Set by `deploy units`. Under `up`, the supervisor has its own guard. */
  BAZAAR_GUARD_LOG: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
})

export function readOrderConfig(variables: Readonly<Record<string, string | undefined>> = process.env) {
  const env = readConfig(OrderEnv, variables)
  const name = env.BAZAAR_NAME
  const replicaCount = env.BAZAAR_REPLICAS

  // The ID is NaN for the name of another service, such as catalog-1.
  const id = Number(name.replace(/^order-/, ''))
  if (Number.isNaN(id) || id > replicaCount) {
    const lastName = getProcessName('order', replicaCount)
    throw new ConfigError(`BAZAAR_NAME must be order-1..${lastName}, got ${JSON.stringify(name)}`)
  }

  return {
    name,
    id,
    dataDirectory: env.BAZAAR_DATA,
    replicaCount,
    supervised: env.BAZAAR_SUPERVISED === 1,
    guardsLog: env.BAZAAR_GUARD_LOG === 1,
    databaseUrl: env.BAZAAR_DATABASE,
    isMultiNode: env.BAZAAR_ON_MACHINES === 1,
  }
}
