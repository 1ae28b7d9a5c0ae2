#!/usr/bin/env node
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ClusterError } from '@bazaar/cluster'
import { BazaarError, ConnectionError } from '@bazaar/contract'
import { SocketPathError } from '@bazaar/data-directory'
import { projectRoot, requireSourceCheckout, resolveLabModule } from './project-root.ts'
import {
  type CommandDefinition,
  CommandLineError,
  exitCodes,
  formatErrorForTerminal,
  runCommand,
} from './terminal/command.ts'
import { isInterrupted } from './terminal/signals.ts'

type Load = () => Promise<CommandDefinition>

/** All commands except `deploy`. `bazaar --help` prints `bin/help.txt`, so each command must be in that file, too. */
const commands: Record<string, Load> = {
  up: async () => (await import('./commands/up.ts')).upCommand,
  down: async () => (await import('./commands/process-control.ts')).downCommand,
  restart: async () => (await import('./commands/process-control.ts')).restartCommand,
  upgrade: async () => (await import('./commands/upgrade.ts')).upgradeCommand,
  logs: async () => (await import('./commands/logs.ts')).logsCommand,
  status: async () => (await import('./commands/status.ts')).statusCommand,
  orders: async () => (await import('./commands/orders.ts')).ordersCommand,
  products: async () => (await import('./commands/products.ts')).productsCommand,
  history: async () => (await import('./commands/history.ts')).historyCommand,
  sales: async () => (await import('./commands/sales.ts')).salesCommand,
  clock: async () => (await import('./commands/clock.ts')).clockCommand,
  token: async () => (await import('./commands/token.ts')).tokenCommand,
  hooks: async () => (await import('./commands/hooks.ts')).hooksCommand,
  kill: async () => (await import('./commands/process-control.ts')).killCommand,
  pause: async () => (await import('./commands/process-control.ts')).pauseCommand,
  resume: async () => (await import('./commands/process-control.ts')).resumeCommand,
  start: async () => (await import('./commands/process-control.ts')).startCommand,
  backup: async () => (await import('./commands/backup.ts')).backupCommand,
  restore: async () => (await import('./commands/restore.ts')).restoreCommand,
  recover: async () => (await import('./commands/recover.ts')).recoverCommand,
  bench: () => fromLaboratory('bench'),
  chaos: () => fromLaboratory('chaos'),
  service: async () => (await import('./commands/service.ts')).serviceCommand,
  install: async () => (await import('./commands/install.ts')).installCommand,
  test: async () => {
    requireSourceCheckout('test')
    return (await import('./commands/test.ts')).testCommand
  },
}

// Strips the carriage return that each value has if the settings file was written on Windows.
for (const [name, value = ''] of Object.entries(process.env)) {
  if (/^(?:BAZAAR_|ADMIN_TOKEN$)/.test(name)) process.env[name] = value.replace(/\r$/, '')
}

// If a service is called bazaar, Kubernetes sets BAZAAR_PORT to its address, such as `tcp://10.0.0.1:80`. This is not our port.
if (process.env.BAZAAR_PORT?.startsWith('tcp:')) delete process.env.BAZAAR_PORT

let outputFailed = false

// A closed pipe (EPIPE, as in `bazaar up | head`) is harmless. Any other write error means that output was lost.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE' || outputFailed) return
  outputFailed = true
  console.error(`bazaar: standard output cannot be written: ${error.message}`)
  process.exitCode = exitCodes.failed
})

process.stderr.on('error', () => {})
const status = await main(process.argv.slice(2)).catch(explain)
process.exitCode = outputFailed ? exitCodes.failed : status

async function main([name, ...words]: readonly string[]): Promise<number> {
  if (name === 'help' && words.length > 0) return main([...words, '--help'])
  if (name === '--help' || name === '-h' || name === 'help') return say(help())
  if (name === '--version') return say(JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')).version)
  if (name === undefined) {
    console.error(help())
    return exitCodes.usage
  }
  if (name === 'deploy') return (await import('./commands/deploy.ts')).runDeploy(words)

  const load = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (load === undefined) {
    const names = [...Object.keys(commands), 'deploy']
    throw new CommandLineError(`no command ${JSON.stringify(name)}: it is one of ${names.join(', ')}`)
  }

  return runCommand(await load(), words)
}

async function fromLaboratory(name: 'bench' | 'chaos'): Promise<CommandDefinition> {
  type Module = Record<`${typeof name}Command`, CommandDefinition>
  const module: Module = await import(pathToFileURL(resolveLabModule(`commands/${name}`)).href)
  return module[`${name}Command`]
}

/** Prints the error and returns the exit status. An error that points to a bug is printed with its stack. */
function explain(error: unknown): number {
  if (isInterrupted()) return exitCodes.failed

  const kinds = [CommandLineError, ClusterError, ConnectionError, BazaarError, SocketPathError]
  // A failed system call, for example on a full disk, is no bug. Its message names the call and the file.
  const foreseen = kinds.some(kind => error instanceof kind) || (error instanceof Error && 'syscall' in error)
  console.error(foreseen ? `bazaar: ${formatErrorForTerminal(error)}` : error)
  const isUsage =
    error instanceof CommandLineError || (error instanceof ClusterError && error.reason === 'UNKNOWN_PROCESS')

  return isUsage ? exitCodes.usage : exitCodes.failed
}

function say(text: string): number {
  console.log(text)
  return exitCodes.ok
}

function help(): string {
  return readFileSync(join(projectRoot, 'bin/help.txt'), 'utf8').trimEnd()
}
