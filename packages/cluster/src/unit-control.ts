/** Controls a shop whose processes each have a systemd unit, as `bazaar deploy units` writes them. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { pollUntil } from '@bazaar/contract'
import { findLostLogProblem, hasListener, socketPath } from '@bazaar/data-directory'
import {
  assertStarted,
  type ClusterControl,
  createGroupControl,
  type ProcessAction,
  startTimeoutMs,
} from './control.ts'
import { ClusterError, throwUnknownProcess } from './errors.ts'
import { explainStoppedShop } from './installation.ts'
import type { ManagedProcess, ProcessState } from './managed-process.ts'
import { readProcStat } from './startup-timeout.ts'
import { fetchProcessStatus } from './status.ts'
import { getServiceName } from './topology.ts'
import type { DeployedUnits } from './unit-files.ts'

type UnitProcess = Pick<ManagedProcess, 'name' | 'pid' | 'state'>

/** The arguments of systemctl for each action, and the states in which the action makes sense. */
const actions: Record<ProcessAction, { args: string[]; states: ProcessState[] }> = {
  kill: { args: ['kill', '--signal=KILL'], states: ['starting', 'up', 'paused'] },
  pause: { args: ['kill', '--signal=STOP'], states: ['starting', 'up'] },
  resume: { args: ['kill', '--signal=CONT'], states: ['paused'] },
  start: { args: ['start'], states: ['down'] },
  restart: { args: ['restart'], states: ['down', 'starting', 'up', 'paused'] },
}

export function connectUnits(dataDir: string, { url, processNames }: DeployedUnits): ClusterControl {
  const listProcesses = async (): Promise<UnitProcess[]> => {
    const processes = await Promise.all(processNames.map(name => inspectProcess(dataDir, name)))
    if (processes.some(({ state }) => state !== 'down')) return processes
    throw new ClusterError('NOT_RUNNING', await explainStoppedShop(dataDir))
  }

  const status = async () => {
    const processes = await Promise.all((await listProcesses()).map(process => fetchProcessStatus(dataDir, process)))
    const replicas = processes.filter(({ name }) => getServiceName(name) === 'order')
    if (replicas.every(({ lastIndex }) => !lastIndex)) {
      for (const replica of replicas) replica.trouble ??= findLostLogProblem(dataDir)
    }
    return { processes }
  }

  return createGroupControl(
    { url, data: dataDir, pid: Number.NaN },
    {
      status,
      async runAction(action, name, keepDown) {
        const { state } =
          (await listProcesses()).find(process => process.name === name) ?? throwUnknownProcess(name, processNames)
        const { args, states } = actions[action]
        if (!states.includes(state))
          throw new ClusterError('WRONG_STATE', `can't ${action} ${name}, because it is ${state}`)

        await runSystemctl(name, ...args)
        if (keepDown) await runSystemctl(name, 'stop')
        if (action === 'start' || action === 'restart') await waitUntilUp(dataDir, name)
        return name
      },
    },
  )
}

async function inspectProcess(dataDir: string, name: string): Promise<UnitProcess> {
  // If systemd doesn't respond, the socket still shows whether the process is up.
  const pid = Number(await runSystemctl(name, 'show', '--property=MainPID', '--value').catch(() => '')) || null

  if (readProcStat(pid)[1] === 'T') return { name, pid, state: 'paused' }
  if (await hasListener(socketPath(dataDir, name))) return { name, pid, state: 'up' }
  return { name, pid, state: pid === null ? 'down' : 'starting' }
}

async function waitUntilUp(dataDir: string, name: string): Promise<void> {
  await pollUntil(() => hasListener(socketPath(dataDir, name)), startTimeoutMs)
  assertStarted(await inspectProcess(dataDir, name))
}

async function runSystemctl(processName: string, ...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)('systemctl', [...args, `bazaar-${processName}`]).catch(error => {
    throw new ClusterError('WRONG_STATE', `systemctl ${args[0]} failed: ${error.stderr?.trim() || error.message}`)
  })
  return stdout
}
