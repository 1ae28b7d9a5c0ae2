import { connectCluster, type ProcessStatus, type SupervisorStatus } from '@bazaar/cluster'
import { remoteLeaderName } from '@bazaar/contract'
import {
  alignLeft,
  booleanOption,
  dataOption,
  defineCommand,
  enterDataDirectory,
  formatTextTable,
} from '../terminal/index.ts'

export const statusCommand = defineCommand({
  meta: { name: 'status', description: "Show the shop's processes and which replica is the leader." },
  args: { ...dataOption, json: booleanOption('output JSON') },
  async run({ args }) {
    const status = await connectCluster(enterDataDirectory(args.data)).status()
    console.log(args.json ? JSON.stringify(status) : formatSupervisorStatus(status))
  },
})

export function formatSupervisorStatus(status: SupervisorStatus): string {
  const { url, data: dataDirectory, processes, machines = [] } = status
  const summary = `${url}  ${describeLeader(status)}  ${dataDirectory}`

  const problems = [
    ...processes.filter(({ trouble }) => trouble).map(({ name, trouble }) => `${name}: ${trouble}`),
    ...machines.filter(({ trouble }) => trouble !== null).map(({ name, trouble }) => `machine ${name} ${trouble}`),
  ]

  const headings = [
    alignLeft('process'),
    alignLeft('state'),
    alignLeft('role'),
    'term',
    'last',
    'committed',
    'applied',
    'MiB',
    'pid',
  ]
  if (machines.length > 0) headings.unshift(alignLeft('machine'))
  const table = formatTextTable(headings, processes.map(formatProcessRow))

  return [summary, ...problems, '', table].join('\n')
}

function describeLeader({ leader, processes }: SupervisorStatus): string {
  if (leader !== null) return `${leader} leads`

  const isStandby = processes.some(process => process.leader === remoteLeaderName)
  return isStandby ? 'standby: another server is active' : 'no leader'
}

function formatProcessRow(status: ProcessStatus): string[] {
  const { name, state, role, term, lastIndex, commitIndex, appliedIndex, rssMiB, pid, machine } = status
  const values = [name, state, role, term, lastIndex, commitIndex, appliedIndex, rssMiB && Math.round(rssMiB), pid]
  if (machine !== undefined) values.unshift(machine)

  return values.map(value => (value === null ? '–' : String(value)))
}
