import { connectCluster, type ProcessStatus, type SupervisorStatus } from '@bazaar/cluster'
import { remoteLeaderName } from '@bazaar/contract'
import { describePause, fetchShopSummary, formatTokenExpression, type ShopSummary } from '../shop-summary.ts'
import {
  alignLeft,
  booleanOption,
  dataOption,
  defineCommand,
  enterDataDirectory,
  formatTextTable,
} from '../terminal/index.ts'

/** How long a busy frontend may take to describe the shop. After that, only the processes are shown. */
const summaryTimeoutMs = 3000

/** The summary is missing while the frontend doesn't respond. */
type ShopStatus = SupervisorStatus & Partial<ShopSummary>

export const statusCommand = defineCommand({
  meta: { name: 'status', description: "Show the shop's processes and which replica is the leader." },
  args: { ...dataOption, json: booleanOption('output JSON') },
  async run({ args }) {
    const status = await addShopSummary(await connectCluster(enterDataDirectory(args.data)).status())
    if (!args.json) return console.log(formatSupervisorStatus(status))

    const pauseNotice = status.isPaused && formatPauseNotice(status)
    console.log(JSON.stringify({ ...status, pauseNotice }))
  },
})

async function addShopSummary(status: SupervisorStatus): Promise<ShopStatus> {
  // A frontend that hasn't just reported its memory is down or frozen, and isn't worth waiting for.
  const isFrontendResponsive = status.processes.some(
    ({ name, machine, rssMiB }) => name.startsWith('frontend') && machine === status.machine && rssMiB !== null,
  )

  return isFrontendResponsive ? { ...status, ...(await fetchShopSummary(status.url, summaryTimeoutMs)) } : status
}

export function formatSupervisorStatus(status: ShopStatus): string {
  const { url, data: dataDirectory, processes, machines = [] } = status
  const summary = `${url}  ${describeLeader(status)}  ${dataDirectory}`

  const problems = [
    ...(status.isPaused ? [formatPauseNotice(status)] : []),
    ...processes.filter(({ trouble }) => trouble).map(({ name, trouble }) => `${name}: ${trouble}`),
    ...processes.filter(({ missingBodies }) => missingBodies).map(describeMissingBodies),
    ...machines.filter(({ trouble }) => trouble !== null).map(({ name, trouble }) => `node ${name} ${trouble}`),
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

  return [summary, ...describeSales(status), ...problems, '', table].join('\n')
}

function describeSales({ hasStore, orders }: ShopStatus): string[] {
  if (orders === undefined) return []
  if (hasStore) return ['has an online store; other orders need a token']

  return [`no online store; ${orders === 'open' ? 'anyone can order' : 'orders need a token'}`]
}

function formatPauseNotice({ url, data: dataDirectory }: SupervisorStatus): string {
  return describePause(url, formatTokenExpression(dataDirectory, Boolean(process.env.ADMIN_TOKEN))).join('\n')
}

function describeMissingBodies({ name, missingBodies }: ProcessStatus): string {
  return `${name}: missing bodies (images and settings): ${missingBodies}; wait for none before replacing another replica`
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
