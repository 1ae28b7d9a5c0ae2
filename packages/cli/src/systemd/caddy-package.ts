/** Installs the distribution's Caddy package. */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError } from '@bazaar/cluster'

const installGuideUrl = 'https://caddyserver.com/docs/install'

/** How long to wait for another run of apt. A new server often installs updates in its first minutes. */
const lockTimeoutSeconds = 300
const lockPollIntervalMs = 1000

/** How much of a failed program's output to show. */
const maxErrorLines = 5

export async function installCaddyWithApt(): Promise<void> {
  if (runApt('--version').error !== undefined) {
    const advice = 'install it with your package manager, such as "sudo dnf install caddy", and run this again'
    throw new ClusterError('WRONG_STATE', `--domain needs Caddy; ${advice} (${installGuideUrl})`)
  }

  console.log('installing Caddy')
  const install = () => runApt('install', '--yes', '--no-install-recommends', 'caddy')
  if (install().status === 0) return

  // A new server's package lists are often missing or out of date. If only another repository fails, Caddy is found.
  const update = await updatePackageLists()
  const { status, stderr } = install()
  if (status === 0) return

  // Without a network, the update only prints warnings, but they explain why Caddy can't be found.
  const lines = [update.stderr, stderr].flatMap(text => text.split('\n').filter(Boolean).slice(-maxErrorLines))
  throw new ClusterError(
    'WRONG_STATE',
    `apt couldn't install Caddy; install it as ${installGuideUrl} describes, and run this again:\n  ${lines.join('\n  ')}`,
  )
}

/** `DPkg::Lock::Timeout` doesn't cover the lock of the package lists, so the update is retried while that is held. */
async function updatePackageLists(): Promise<SpawnSyncReturns<string>> {
  const deadline = performance.now() + lockTimeoutSeconds * 1000

  for (let attempt = 1; ; attempt++) {
    const result = runApt('update')
    if (!result.stderr.includes('Could not get lock') || performance.now() > deadline) return result

    if (attempt === 1) console.log('waiting for another run of apt to finish')
    await sleep(lockPollIntervalMs)
  }
}

function runApt(...args: string[]): SpawnSyncReturns<string> {
  // The lock is recognized by apt's message, which must therefore be in English.
  const env = {
    ...process.env,
    LC_ALL: 'C',
    DEBIAN_FRONTEND: 'noninteractive',
    PATH: `${process.env.PATH}:/usr/sbin:/sbin`,
  }
  return spawnSync('apt-get', ['-q', '-o', `DPkg::Lock::Timeout=${lockTimeoutSeconds}`, ...args], {
    encoding: 'utf8',
    env,
  })
}
