import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { formatShopCommand, nodeFilePath, readStoredReplicaCount } from '@bazaar/cluster'
import { maxReplicas } from '@bazaar/contract'
import { projectRoot } from '../project-root.ts'
import { runProgram } from '../terminal/child-process.ts'
import { booleanOption, CommandLineError, defineCommand, exitCodes, stringOption } from '../terminal/command.ts'
import { dataOption, enterDataDirectory, parseIntegerOption } from '../terminal/options.ts'

export const recoverCommand = defineCommand({
  meta: {
    name: 'recover',
    description:
      'Repairs a stopped shop that cannot open because too few replicas have a vote.\n' +
      'It gives each replica the newest log that is left, and keeps the old logs.',
  },
  args: {
    ...dataOption,
    replicas: stringOption('N', 'how many replicas the shop has; needed only if no state.json is left'),
    acceptLoss: booleanOption('repair the shop even if confirmed orders may be missing'),
  },
  async run({ args }) {
    const data = enterDataDirectory(args.data)
    if (existsSync(nodeFilePath(data))) {
      throw new CommandLineError(
        `${data} is one of several machines, and the others may have newer orders: see docs/machines.md`,
      )
    }

    const status = await runRecovery(data, replicasFor(data, args.replicas), { acceptLoss: args.acceptLoss })
    if (status === exitCodes.ok) console.log(`start it with: ${formatShopCommand(data, 'up')}`)
    process.exitCode = status === exitCodes.ok ? exitCodes.ok : exitCodes.failed
  },
})

/** The number of replicas. Throws if it is unknown, because recovery must know how many replicas are a majority. */
function replicasFor(data: string, given: string | undefined): number {
  const noted = readStoredReplicaCount(data)
  const replicas = given === undefined ? noted : parseIntegerOption('replicas', given, 1, maxReplicas)
  if (replicas === null) {
    const reason = `no state.json in ${data} tells how many replicas there are`
    throw new CommandLineError(`${reason}: say it with --replicas (up has 3)`)
  }
  if (noted !== null && noted !== replicas) {
    throw new CommandLineError(`--replicas must be ${noted} for ${data}, got ${replicas}`)
  }

  return replicas
}

/** Repairs a stopped shop by copying the newest surviving log to every replica. Returns the exit status. */
export async function runRecovery(
  data: string,
  replicas: number,
  { acceptLoss = false, quiet = false },
): Promise<number> {
  const words = [data, String(replicas), ...(acceptLoss ? ['--accept-loss'] : [])]
  const program = join(projectRoot, 'apps/order/dist/recover-shop.js')
  return runProgram(process.execPath, [program, ...words], {
    stdio: ['inherit', quiet ? 'ignore' : 'inherit', 'inherit'],
  })
}
