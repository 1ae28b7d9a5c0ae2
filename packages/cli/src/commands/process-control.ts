import { spawnSync } from 'node:child_process'
import {
  type ClusterControl,
  ClusterError,
  connectCluster,
  formatShopCommand,
  getServiceName,
  type ProcessAction,
  type ProcessStatus,
  readProcStat,
  type SupervisorStatus,
  withRestartLock,
} from '@bazaar/cluster'
import { pollUntil } from '@bazaar/contract'
import { booleanOption, dataOption, defineCommand, enterDataDirectory } from '../terminal/index.ts'
import { findUnitByPid } from './service.ts'

const nameArgument = { type: 'positional', description: 'leader, order-1 …, catalog-1 … or frontend-1 …' } as const

export const killCommand = defineCommand({
  meta: {
    name: 'kill',
    description: 'Kills a process with SIGKILL.\nThe shop restarts it at once, unless you add --hold.',
  },
  args: { name: nameArgument, ...dataOption, hold: booleanOption('do not restart it until you run bazaar start') },
  async run({ args }) {
    const data = enterDataDirectory(args.data)
    const name = await connectCluster(data).kill(args.name, { keepDown: args.hold })
    console.log(
      `${name} killed${args.hold ? `; it stays down until: ${formatShopCommand(data, `start ${name}`)}` : ''}`,
    )
  },
})

export const pauseCommand = signalCommand('pause', 'paused', 'Pauses a process with SIGSTOP, until bazaar resume.')
export const resumeCommand = signalCommand('resume', 'resumed', 'Lets a paused process go on with SIGCONT.')
export const startCommand = signalCommand('start', 'started', 'Starts a process that was killed with --hold.')

function signalCommand(action: Exclude<ProcessAction, 'kill'>, done: string, description: string) {
  return defineCommand({
    meta: { name: action, description },
    args: { name: nameArgument, ...dataOption },
    async run({ args }) {
      const cluster = connectCluster(enterDataDirectory(args.data))
      console.log(`${await cluster[action](args.name)} ${done}`)
    },
  })
}

function refuse(why: string): never {
  throw new ClusterError('WRONG_STATE', why)
}

export const shopStopTimeoutMs = 30_000

export const downCommand = defineCommand({
  meta: { name: 'down', description: 'Stops a shop. It first answers all requests that have arrived.' },
  args: dataOption,
  async run({ args }) {
    const unit = await stopShop(await connectCluster(enterDataDirectory(args.data)).status())
    console.log(unit === null ? 'stopped' : `stopped; start it with: systemctl start ${unit}`)
  },
})

/** Stops a shop. Returns the systemd service that ran it, or null. Throws a `ClusterError` if the shop does not stop. */
export async function stopShop({ pid, data }: SupervisorStatus): Promise<string | null> {
  if (Number.isNaN(pid)) refuse(`stop the shop on ${data} with Ctrl-C, where it was started`)
  const unit = findUnitByPid(pid)

  // If systemd runs the shop, systemd must also stop it. After a signal from this command, systemd would start the shop again.
  if (unit === null) {
    process.kill(pid, 'SIGTERM')
  } else if (spawnSync('systemctl', ['stop', unit], { stdio: 'inherit' }).status !== 0) {
    refuse(`systemd runs the shop on ${data}; stop it with: sudo systemctl stop ${unit}`)
  }

  if ((await pollUntil(() => !isRunning(pid), shopStopTimeoutMs)) === null) {
    refuse(`the shop on ${data} (process ${pid}) did not stop within ${shopStopTimeoutMs / 1000} s`)
  }

  return unit
}

/** A process that has exited, but whose parent has not collected it yet (state Z in /proc), does not count as running. */
function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0) && readProcStat(pid)[1] !== 'Z'
  } catch {
    return false
  }
}

/** How long to wait for a restarted replica that makes no progress in catching up with the leader. */
const catchUpMaxMs = 60_000

export const restartCommand = defineCommand({
  meta: {
    name: 'restart',
    description: 'Restarts one process, or all of them one after the other, while the shop sells.',
  },
  args: { name: { ...nameArgument, optional: true }, ...dataOption },
  async run({ args }) {
    const cluster = connectCluster(enterDataDirectory(args.data))
    if (args.name === undefined) await performRollingRestart(cluster)
    else await restart(cluster, args.name)
  },
})

/**
 * Restarts all processes, or those of one machine, one at a time. The leader is the last replica to restart, so that there is
 * only one election. Refuses while a replica or a machine is down, because a second outage would stop the shop.
 */
export async function performRollingRestart(cluster: ClusterControl, machine?: string): Promise<void> {
  const restartEach = async () => {
    const { processes, leader } = await cluster.status()
    const order = ({ name }: ProcessStatus) => (getServiceName(name) !== 'order' ? 2 : name === leader ? 1 : 0)
    const chosen = processes.filter(process => machine === undefined || process.machine === machine)
    for (const { name } of chosen.toSorted((one, other) => order(one) - order(other))) await restart(cluster, name)
  }

  const { data, machines, processes } = await cluster.status()
  const lost = machines?.find(({ trouble }) => trouble !== null)
  if (lost !== undefined) refuse(`nothing is restarted while machine ${lost.name} ${lost.trouble}`)
  const down = processes.find(({ name, state }) => getServiceName(name) === 'order' && state === 'down')?.name
  if (down !== undefined)
    refuse(`nothing is restarted while ${down} is down: ${formatShopCommand(data, `start ${down}`)}`)

  for (const { name, state } of processes) {
    if (state === 'paused') await cluster.resume(name)
  }

  if (machines === undefined) await restartEach()
  else await withRestartLock(data, () => untilAllFollow(cluster).then(restartEach))
}

async function restart(cluster: ClusterControl, name: string): Promise<void> {
  // Refuses to restart a front-end that reports a problem: with a bad TLS certificate, for example, it would not start again.
  const { trouble } = (await cluster.status()).processes.find(process => process.name === name) ?? {}
  if (trouble && getServiceName(name) === 'frontend') refuse(`${name} was not restarted: ${trouble}`)
  const restarted = await cluster.restart(name)
  await untilAllFollow(cluster)
  console.log(`${restarted} restarted`)
}

/** Waits until every replica has all committed log entries, so that it is safe to restart the next replica. */
async function untilAllFollow(cluster: ClusterControl): Promise<void> {
  const replicasOf = ({ processes }: SupervisorStatus) =>
    processes.filter(({ name }) => getServiceName(name) === 'order')
  const committed = ({ commitIndex }: ProcessStatus) => commitIndex ?? 0
  const target = Math.max(...replicasOf(await cluster.status()).map(committed))
  let missing = ''
  let copied = 0

  const follow = async () => {
    const status = await cluster.status()
    const behind = replicasOf(status).find(process => process.state !== 'up' || committed(process) < target)
    missing = behind?.name ?? 'no replica that leads'
    copied = Math.max(copied, behind?.lastIndex ?? 0)

    return status.leader !== null && behind === undefined
  }

  for (let before = 0; (await pollUntil(follow, catchUpMaxMs)) === null; before = copied) {
    if (copied === before) refuse(`${missing} has not caught up within ${catchUpMaxMs / 1000} s`)
  }
}
