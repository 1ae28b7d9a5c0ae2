/** Notices that customers can't reach a healthy shop, because the Caddy that was set up for its domain is down. */
import { join } from 'node:path'
import { readDeployedUnits, readIfPermitted, readUnitProperty, readUnitVariable, unitDirectory } from '@bazaar/cluster'
import { caddyfilePath, readSiteDomain } from './caddy.ts'
import { findInstalledUnit } from './service-unit.ts'

/** The states of a unit that is stopped, or is about to stop or to start. */
const downStates = ['inactive', 'failed', 'activating', 'deactivating']

/** Returns null if Caddy runs, if it doesn't serve this shop, or if systemd doesn't respond. */
export function describeCaddyProblem(dataDirectory: string): string | null {
  const domain = findCaddyDomain(dataDirectory)
  if (domain === '' || !downStates.includes(readUnitProperty('caddy', 'ActiveState'))) return null

  return (
    `Caddy is down, so nobody can reach https://${domain}; start it with: sudo systemctl start caddy\n` +
    '  if that fails, view its log with: sudo journalctl -u caddy'
  )
}

/** Returns an empty string unless `service install` or an EC2 instance's installer has put the shop behind Caddy. */
function findCaddyDomain(dataDirectory: string): string {
  if (readDeployedUnits(dataDirectory) === null) {
    return findInstalledUnit(dataDirectory) === null ? '' : readSiteDomain()
  }

  // The Caddyfile stays after the domain is removed, and a public URL alone may belong to another proxy. So check both.
  const frontendUnit = readIfPermitted(join(unitDirectory, 'bazaar-frontend-1.service'))
  const domain = URL.parse(readUnitVariable(frontendUnit, 'BAZAAR_PUBLIC_URL') ?? '')?.hostname ?? ''
  return readIfPermitted(caddyfilePath).split('\n').includes(`${domain} {`) ? domain : ''
}
