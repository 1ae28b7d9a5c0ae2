import { connectCluster, type ProcessStatus, type SupervisorStatus } from '@bazaar/cluster'
import { remoteLeaderName } from '@bazaar/contract'
import { booleanOption, dataOption, defineCommand, enterDataDirectory, formatTextTable } from '../terminal/index.ts'

export const statusCommand = defineCommand({
  meta: { name: 'status', description: 'Shows every process of a running shop, and which replica leads.' },
  args: { ...dataOption, json: booleanOption('print JSON, for programs') },
  async run({ args }) {
    const status = await connectCluster(enterDataDirectory(args.data)).status()
    console.log(args.json ? JSON.stringify(status) : formatSupervisorStatus(status))
  },
})

export function formatSupervisorStatus({ url, data, leader, processes, machines = [] }: SupervisorStatus): string {
  const headings = ['<process', '<state', '<role', 'term', 'last', 'committed', 'applied', 'MiB', 'pid']
  if (machines.length > 0) headings.unshift('<machine')
  const isStandby = leader === null && processes.some(process => process.leader === remoteLeaderName)
  const nobody = isStandby ? 'stands by: another machine sells' : 'nobody leads'
  const lead = leader === null ? nobody : `${leader} leads`
  const troubles = processes.flatMap(({ name, trouble }) => (trouble ? `${name}: ${trouble}\n` : []))

  for (const { name, trouble } of machines) {
    if (trouble !== null) troubles.push(`machine ${name} ${trouble}\n`)
  }

  return `${url}  ${lead}  ${data}\n${troubles.join('')}\n${formatTextTable(headings, processes.map(cells))}`
}

function cells(status: ProcessStatus): string[] {
  const { name, state, role, term, lastIndex, commitIndex, appliedIndex, rssMiB, pid, machine } = status
  const known = (value: number | string | null) => (value === null ? '–' : String(value))
  const figures = [role, term, lastIndex, commitIndex, appliedIndex, rssMiB && Math.round(rssMiB), pid]
  return [...(machine === undefined ? [] : [machine]), name, state, ...figures.map(known)]
}
