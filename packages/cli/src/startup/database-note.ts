import { lookup } from 'node:dns/promises'
import { isPrivateAddress } from '@bazaar/client/address-guard'
import { getPostgresHost, splitPostgresUrl, unencryptedDatabaseWarning } from '@bazaar/contract'

/**
 * Warns if the URL has a public host and says nothing about TLS. The replicas log the same warning, but nobody reads
 * the logs of a shop that works. Never rejects.
 */
export async function warnAboutUnencryptedDatabase(url: string, env: NodeJS.ProcessEnv): Promise<void> {
  if (url === '' || /[?&]ssl\w*=/.test(url) || env.PGSSLMODE) return

  // A Unix socket has no address, and the replicas report a host that can't be resolved.
  const arePublic = await Promise.all(splitPostgresUrl(url).map(server => hasPublicHost(server).catch(() => false)))
  if (arePublic.includes(true)) console.log(`  note:  ${unencryptedDatabaseWarning}`)
}

async function hasPublicHost(url: string): Promise<boolean> {
  const { hostname } = new URL(`http://${getPostgresHost(url)}`)
  const { address } = await lookup(hostname.replace(/^\[|\]$/g, ''))
  return !isPrivateAddress(address)
}
