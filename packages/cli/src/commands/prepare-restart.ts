/** What `upgrade --close`, `archive`, and `restore --replace` need to start a shop again the way that it was started. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ClusterError, formatShopCommand, runSystemctl, type SupervisorStatus } from '@bazaar/cluster'
import { pathExists } from '@bazaar/data-directory'
import { exitCodes, projectRoot, runProgram } from '@bazaar/terminal'
import { detachedVariable } from '../startup/detach.ts'
import { findUnitByPid } from '../systemd/unit-state.ts'

/**
 * Call this while the shop still runs. Returns a function that starts it again, in the background or as its systemd
 * service, and returns the exit code.
 */
export function prepareRestart({ pid, data: dataDirectory }: SupervisorStatus): () => Promise<number> {
  const unit = findUnitByPid(pid)
  if (unit !== null) {
    return async () => {
      runSystemctl('start', unit)
      return exitCodes.ok
    }
  }

  const { argv, env, uid, gid } = readInvocation(pid, dataDirectory)
  const args = [...argv.slice(argv.indexOf('up')), '--detach']

  // If root upgrades another user's shop, the shop must not come back as root's.
  const user = uid === process.getuid?.() ? {} : { uid, gid }
  return () => runProgram(join(projectRoot, 'bin/bazaar'), args, { cwd: env.PWD ?? dataDirectory, env, ...user })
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
