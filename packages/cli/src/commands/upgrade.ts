import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { newestFormat } from '@bazaar/client'
import {
  bazaarCommand,
  ClusterError,
  connectCluster,
  fetchLogFormat,
  formatShopCommand,
  type SupervisorStatus,
} from '@bazaar/cluster'
import { keepFormatFile } from '@bazaar/data-directory'
import { exchangeBundles } from '../exchange-bundles.ts'
import { projectRoot, requireSourceCheckout } from '../project-root.ts'
import { runProgram } from '../terminal/child-process.ts'
import { booleanOption, CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { dataOption, enterDataDirectory } from '../terminal/options.ts'
import { performRollingRestart, stopShop } from './process-control.ts'
import { updateInstalledUnit } from './service.ts'

export const upgradeCommand = defineCommand({
  meta: {
    name: 'upgrade',
    description:
      'Gives a running shop the code of this folder.\nRestarts one process after the other, while the shop sells.',
  },
  args: {
    ...dataOption,
    to: stringOption('VERSION', 'first check out this version, older or newer'),
    close: booleanOption(
      'stop the shop during the upgrade; needed only if a release without bazaar upgrade started it',
    ),
  },
  async run({ args }) {
    const cluster = connectCluster(enterDataDirectory(args.data))
    const status = await cluster.status()
    if (args.to !== undefined) {
      process.exitCode = await changeTo(args.to, status)
      return
    }

    refuseOlder(await fetchLogFormat(status), newestFormat, 'this version')
    // Tests whether the running release supports `restart`. No process is named `-`, so nothing is restarted.
    const reason = await cluster.restart('-').catch(error => (error as ClusterError).reason)
    if (reason === 'OLDER_RELEASE') {
      process.exitCode = await startAnew(status, args.close)
      return
    }

    takeNewCode(status.data)
    await performRollingRestart(cluster, status.machine).catch(error => {
      const advice = `the shop goes on, but some of it still runs the old code: run ${bazaarCommand} upgrade again`
      throw new ClusterError('WRONG_STATE', `${(error as Error).message}; ${advice}`)
    })
    console.log('upgraded; the next start of the shop renews the process that watches over the others')

    if (status.machine !== undefined) {
      console.log(`this was machine ${status.machine}: each machine needs an upgrade of its own`)
    }
  },
})

function refuseOlder(format: number, readable: number, version: string): void {
  if (format <= readable) return
  const reason = `the shop's log has format ${format}, and ${version} reads no newer one than ${readable}`
  throw new CommandLineError(`${reason}: there is no way back to it`)
}

/** Switches to the new build that `bin/bazaar` has prepared, and updates the systemd unit. */
function takeNewCode(data: string): void {
  exchangeBundles(projectRoot)
  updateInstalledUnit(data)
  const building = join(projectRoot, '.bazaar/building')
  if (existsSync(building)) renameSync(building, join(projectRoot, '.bazaar/built'))
}

/** Checks out `version` with git and runs that version's own `upgrade` command. Returns the exit status. */
async function changeTo(version: string, status: SupervisorStatus): Promise<number> {
  requireSourceCheckout('upgrade --to')
  const { data } = status
  const hold = join(data, keepFormatFile)
  const isHeld = existsSync(hold)
  const git = (...words: string[]) => execFileSync('git', words, { cwd: projectRoot, encoding: 'utf8', stdio: 'pipe' })

  try {
    // This marker file blocks upgrades of the log format, so that processes of the old version can still read the log.
    writeFileSync(hold, '')
    const commit = git('rev-parse', '--verify', `${version}^{commit}`).trim()
    const [formats, upgrade] = ['packages/client/src/log-entry.ts', 'packages/cli/src/commands/upgrade.ts']
    const link = 'packages/cluster/src/machine-link.ts'
    const files = git('ls-tree', '-r', '--name-only', commit, formats, upgrade, link).split('\n')
    if (status.machine !== undefined && !files.includes(link)) {
      throw new CommandLineError(`${version} cannot run on several machines`)
    }

    const source = files.includes(formats) ? git('show', `${commit}:${formats}`) : ''
    const readable = Number(/^export const newestFormat = (\d+)$/m.exec(source)?.[1] ?? 1)
    refuseOlder(await fetchLogFormat(status), readable, version)
    git('checkout', version, '--')

    // Old versions have no `upgrade` command. With those, `restart` is enough to load the checked-out code.
    const command = files.includes(upgrade) ? 'upgrade' : 'restart'
    return await runProgram(join(projectRoot, 'bin/bazaar'), [command, '--data', data])
  } catch (error) {
    const { stderr } = error as { stderr?: string }
    throw stderr === undefined ? error : new CommandLineError(stderr.trim())
  } finally {
    if (!isHeld) rmSync(hold)
  }
}

/** Stops the shop, and starts it in the background with the same options and environment. Returns the exit status. */
async function startAnew(status: SupervisorStatus, mayClose: boolean): Promise<number> {
  const { pid, data } = status
  const price = 'this closes it for up to half a minute, and there is no way back to that release'
  if (!mayClose) {
    const way = `copy its orders with "${bazaarCommand} backup", then run: ${formatShopCommand(data, 'upgrade --close')}`
    throw new ClusterError('OLDER_RELEASE', `a release from before this command started the shop: ${price}; ${way}`)
  }

  const start = (name: string) => readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0').slice(0, -1)
  const words = start('cmdline')
  const env = Object.fromEntries(start('environ').map(line => /^([^=]*)=(.*)/s.exec(line)?.slice(1) ?? [line, '']))
  console.log(`closing the shop: ${price}`)

  const unit = await stopShop(status)
  takeNewCode(data)
  if (unit !== null) return runProgram('systemctl', ['start', unit])

  const again = [...words.slice(words.indexOf('up')), '--detach']
  return runProgram(join(projectRoot, 'bin/bazaar'), again, { cwd: env.PWD ?? data, env })
}
