/** Puts the shop behind the distribution's Caddy. Its site has a file of its own, so other sites stay untouched. */

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { ClusterError, readIfPermitted, readUnitProperty, runSystemctl } from '@bazaar/cluster'
import { pathExists } from '@bazaar/data-directory'
import { installCaddyWithApt } from './caddy-package.ts'
import type { ConfigChanges } from './config-changes.ts'
import { proxyAddress, proxyPorts } from './service-options.ts'
import { buildCommandAsUser } from './service-user.ts'
import { isUnitActive, startUnit } from './unit-state.ts'

export const caddyfilePath = '/etc/caddy/Caddyfile'
const sitePath = '/etc/caddy/bazaar.caddy'

/** Where Caddy keeps the root certificate of its own certificate authority. */
export const internalRootPath = '/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt'

/** Reserved names, for which no public authority issues certificates (RFC 6761, 6762, and 8375, and ICANN). */
const privateDomainPattern = /(?:^|\.)(?:localhost|local|internal|test|example|home\.arpa)$/

/** How long to wait for the certificate. With a correct DNS record, it usually takes under ten seconds. */
const certificateTimeoutMs = 60_000
const certificatePollIntervalMs = 250

export function isPrivateDomain(domain: string): boolean {
  return privateDomainPattern.test(domain)
}

/** Returns the domain on which Caddy serves the shop, or an empty string. */
export function readSiteDomain(): string {
  return /^([\w.-]+) \{$/m.exec(readIfPermitted(sitePath))?.[1] ?? ''
}

export function renderSite(domain: string, port: number): string {
  const header = '# Written by `bazaar service install`, which replaces this file. Put other sites in the Caddyfile.\n'
  if (domain === '') return header

  return `${header}${domain} {
\t${isPrivateDomain(domain) ? 'tls internal' : 'header Strict-Transport-Security max-age=31536000'}
\treverse_proxy ${proxyAddress}:${port} {
\t\t# GET requests wait while the shop restarts. A POST may still get a 502.
\t\tlb_try_duration 10s
\t}
}
`
}

/** Throws if another program has one of Caddy's ports. `shopPort` is fine, because the shop is about to leave it. */
export async function assertProxyPortsFree(shopPort: number | undefined): Promise<void> {
  for (const port of Object.values(proxyPorts)) {
    if (port === shopPort || (await isPortFree(port))) continue

    const { stdout } = spawnSync('ss', ['-Hltnp', `sport = :${port}`], { encoding: 'utf8' })
    const program = /users:\(\("([^"]+)"/.exec(stdout ?? '')?.[1]
    if ((program ?? 'caddy') === 'caddy' && isUnitActive('caddy')) continue

    throw new ClusterError(
      'PORT_IN_USE',
      `port ${port} is in use by ${program ?? 'another program'}, but Caddy needs ports 80 and 443; stop that ` +
        'program, or keep it as your proxy and replace --domain with --public-url and --trust-proxy',
    )
  }
}

/** Installs Caddy if it's missing, and checks that its service reads the usual Caddyfile. */
export async function ensureCaddyInstalled(): Promise<void> {
  if (readUnitProperty('caddy', 'LoadState') === 'not-found') await installCaddyWithApt()
  if (pathExists(caddyfilePath) && readUnitProperty('caddy', 'ExecStart').includes(caddyfilePath)) return

  throw new ClusterError(
    'WRONG_STATE',
    `caddy.service doesn't use ${caddyfilePath}; add the shop to Caddy's configuration yourself, and replace ` +
      '--domain with --public-url and --trust-proxy',
  )
}

/** Writes the shop's site, or empties it if there's no domain. Throws if Caddy rejects the result. */
export async function configureSite(changes: ConfigChanges, domain: string, port: number): Promise<void> {
  await changes.write(sitePath, renderSite(domain, port), 0o644)
  if (domain === '') return

  // The Caddyfile may already import the site, by its name or with a wildcard.
  const importPattern = /^\s*import\s+(?:\/etc\/caddy\/|\.\/)?(?:bazaar|\*)\.caddy\s*(?:#.*)?$/m
  if (!importPattern.test(readFileSync(caddyfilePath, 'utf8'))) changes.append(caddyfilePath, `\nimport ${sitePath}\n`)

  // Validation creates the log files of other sites, and Caddy couldn't open them if they belonged to root.
  const validate = ['caddy', 'validate', '--config', caddyfilePath, '--adapter', 'caddyfile']
  const user = readUnitProperty('caddy', 'User') || 'root'
  const { status, stderr } = spawnSync(...buildCommandAsUser(user, validate), { encoding: 'utf8', cwd: '/' })
  if (status === 0) return

  const reason = stderr.trim().split('\n').at(-1)
  throw new ClusterError('WRONG_STATE', `Caddy rejects ${caddyfilePath} with ${domain} added; fix it:\n  ${reason}`)
}

/** Applies the configuration. A running Caddy reloads it without interrupting its other sites. */
export function activateCaddy(hasConfigChanged: boolean): void {
  runSystemctl('enable', '--quiet', 'caddy')
  startUnit('caddy', hasConfigChanged ? 'reload-or-restart' : 'start')
}

/** Returns false if Caddy has no certificate for the domain in time. */
export async function waitForCertificate(domain: string): Promise<boolean> {
  const signal = AbortSignal.timeout(certificateTimeoutMs)

  while (!signal.aborted) {
    // Caddy aborts the handshake until it has a certificate. Nothing is sent, so the issuer doesn't matter.
    const socket = connect({
      host: proxyAddress,
      port: proxyPorts.https,
      servername: domain,
      rejectUnauthorized: false,
    })
    const hasCertificate = await once(socket, 'secureConnect', { signal }).then(Boolean, () => false)
    socket.destroy()
    if (hasCertificate) return true

    await sleep(certificatePollIntervalMs)
  }

  return false
}

async function isPortFree(port: number): Promise<boolean> {
  const server = createServer().listen(port)
  const error = await once(server, 'listening').then(
    () => null,
    (reason: NodeJS.ErrnoException) => reason,
  )
  server.close()

  return error?.code !== 'EADDRINUSE'
}
