import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { commandFor, machineFile, notedReplicasOf } from '@bazaar/cluster'
import { replicasMax } from '@bazaar/contract'
import { root } from '../root.ts'
import { runProgram } from '../terminal/child-process.ts'
import { CommandLineError, defineCommand, exitStatus, flag, option } from '../terminal/command.ts'
import { dataOption, enterDataFolder, integerOption } from '../terminal/option-values.ts'

export const recoverCommand = defineCommand({
  meta: {
    name: 'recover',
    description:
      'Repairs a stopped shop that cannot open because too few replicas have a vote.\n' +
      'It gives each replica the newest log that is left, and keeps the old logs.',
  },
  args: {
    ...dataOption,
    replicas: option('N', 'how many replicas the shop has; needed only if no state.json is left'),
    acceptLoss: flag('repair the shop even if confirmed orders may be missing'),
  },
  async run({ args }) {
    const data = enterDataFolder(args.data)
    if (existsSync(machineFile(data))) {
      throw new CommandLineError(
        `${data} is one of several machines, and the others may have newer orders: see docs/machines.md`,
      )
    }

    const status = await runRecovery(data, replicasFor(data, args.replicas), { acceptLoss: args.acceptLoss })
    if (status === exitStatus.ok) console.log(`start it with: ${commandFor(data, 'up')}`)
    process.exitCode = status === exitStatus.ok ? exitStatus.ok : exitStatus.failed
  },
})

/** The number of replicas. Throws if it is unknown, because recovery must know how many replicas are a majority. */
function replicasFor(data: string, given: string | undefined): number {
  const noted = notedReplicasOf(data)
  const replicas = given === undefined ? noted : integerOption('replicas', given, 1, replicasMax)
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
  const program = join(root, 'apps/order/dist/recover-shop.js')
  return runProgram(process.execPath, [program, ...words], {
    stdio: ['inherit', quiet ? 'ignore' : 'inherit', 'inherit'],
  })
}
