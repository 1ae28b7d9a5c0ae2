/**
 * Runs one service from source, for `npm start` in its directory. The defaults stand in for the supervisor, so that one
 * process of each service forms a shop.
 *
 * By default, the shop has one replica and serves http://127.0.0.1:8080. Its data and its `admin-token` file are in
 * `.bazaar/data`.
 */
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { detectReplicaCount, getOrCreateAdminToken } from '../packages/cluster/src/base/data-directory.ts'

const service = process.argv[2]
const { env } = process

env.BAZAAR_DATA = resolve(env.BAZAAR_DATA || join(import.meta.dirname, '../.bazaar/data'))
mkdirSync(env.BAZAAR_DATA, { recursive: true, mode: 0o700 })

env.BAZAAR_NAME ||= `${service}-1`
env.BAZAAR_REPLICAS ||= String(detectReplicaCount(env.BAZAAR_DATA) ?? 1)
if (service === 'frontend' && !env.ADMIN_TOKEN) await getOrCreateAdminToken(env.BAZAAR_DATA)

await import(`../apps/${service}/src/main.ts`)
