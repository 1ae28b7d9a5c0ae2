/** What `upgrade --close`, `archive`, and `restore --replace` need to start a shop again the way that it was started. */
import { type SpawnOptions, spawnSync } from 'node:child_process'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ClusterError, formatShopCommand, readIfPermitted, runSystemctl, type SupervisorStatus } from '@bazaar/cluster'
import { pathExists } from '@bazaar/data-directory'
import { exitCodes, projectRoot, runProgram } from '@bazaar/terminal'
import { checkOnlyVariable } from '../startup/check-only.ts'
import { detachedVariable } from '../startup/detach.ts'
import { parseEnvironmentFile, serviceEnvironmentFile, type Variables } from '../systemd/environment-file.ts'
import { findUnitByPid } from '../systemd/unit-state.ts'

/** How long `up` may take to check its files. The largest product file needs a fraction of this. */
const checkTimeoutMs = 300_000

/**
 * Call this while the shop still runs. Returns a function that starts it again, in the background or as its systemd
 * service, and returns the exit code. Throws if that start would fail, for example because a file has been moved.
 */
export function prepareRestart({ pid, data: dataDirectory }: SupervisorStatus): () => Promise<number> {
  const { argv, env, uid, gid } = readInvocation(pid, dataDirectory)
  const args = argv.slice(argv.indexOf('up'))
  const cwd = env.PWD ?? dataDirectory

  const unit = findUnitByPid(pid)
  if (unit !== null) {
    assertCanStart(args, { cwd, env: unit === 'bazaar.service' ? withCurrentServiceSettings(env) : env })
    return async () => {
      runSystemctl('start', unit)
      return exitCodes.ok
    }
  }

  // If root upgrades another user's shop, the shop must not come back as root's.
  const options = { cwd, env, ...(uid !== process.getuid?.() && { uid, gid }) }
  assertCanStart(args, options)
  return () => runProgram(join(projectRoot, 'bin/bazaar'), [...args, '--detach'], options)
}

/** Whether `prepareRestart` can learn how the shop was started. It can't on macOS, which has no /proc. */
export function canRestartShop({ pid }: SupervisorStatus): boolean {
  return pathExists(`/proc/${pid}`)
}

/** True under systemd, and after `up -d` on Linux. A shop in a terminal or a container can't be started there again. */
export function isBackgroundShop({ pid, data: dataDirectory }: SupervisorStatus): boolean {
  if (findUnitByPid(pid) !== null) return true
  return pathExists(`/proc/${pid}`) && readInvocation(pid, dataDirectory).env[detachedVariable] === '1'
}

/** Lets this release's `up` check the shop's options, and the files that they name, without starting anything. */
function assertCanStart(args: readonly string[], options: SpawnOptions): void {
  const { status, error, stderr } = spawnSync(process.execPath, [process.argv[1] as string, ...args], {
    ...options,
    env: { ...options.env, [checkOnlyVariable]: '1' },
    encoding: 'utf8',
    timeout: checkTimeoutMs,
  })
  if (status === 0) return

  const reason = error ? `can't run "up" in ${options.cwd}: ${error.message}` : stderr.replaceAll(/^bazaar: /gm, '')
  const advice = 'fix this, or restart the shop with other options, and then run this command again'
  throw new ClusterError('WRONG_STATE', `the shop wouldn't start again, so it stays open: ${reason.trim()}\n${advice}`)
}

/** The service reads its environment file at each start, and the file may no longer name a product file. */
function withCurrentServiceSettings({ BAZAAR_PRODUCTS: _products, ...env }: Variables): Variables {
  return { ...env, ...parseEnvironmentFile(readIfPermitted(serviceEnvironmentFile)) }
}

/** Reads the command line, the environment, and the user that the supervisor was started with. */
function readInvocation(pid: number, dataDirectory: string) {
  const readList = (name: string) => readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0').slice(0, -1)

  try {
    const env: Record<string, string> = {}
    for (const assignment of readList('environ')) {
      const [name = '', ...valueParts] = assignment.split('=')
      env[name] = valueParts.join('=')
    }

    const { uid, gid } = statSync(`/proc/${pid}`)
    return { argv: readList('cmdline'), env, uid, gid }
  } catch (error) {
    const advice = `stop it with "${formatShopCommand(dataDirectory, 'down')}", and start it as you usually do`
    throw new ClusterError('WRONG_STATE', `can't read the shop's options (${(error as Error).message}); ${advice}`)
  }
}
