import { runBazaar } from './cdk.ts'
import { type Deployment, requireInstance } from './deployment.ts'
import { DeployError } from './error.ts'
import { fetchFromShop, fetchRemoteClusterStatus, type RemoteProcessStatus } from './shop-api.ts'

export async function printDeploymentStatus(deployment: Deployment): Promise<number> {
  const volumes = await deployment.aws.listDataVolumes(deployment.settings.stackName)
  for (const { id, state, sizeGiB, zone } of volumes) console.log(`volume   ${id} ${state}, ${sizeGiB} GiB in ${zone}`)
  const machine = await requireInstance(deployment)
  const { id, state, type, zone, imageId, launchTime, commit } = machine
  const since = launchTime?.toISOString() ?? 'unknown'
  console.log(`machine  ${id} ${state}, ${type} in ${zone}, ${imageId}, since ${since}`)
  console.log(`commit   ${commit}`)

  const ready = await fetchFromShop(machine.httpUrl, '/ready')
  const readiness = ready?.ok === true ? 'is ready' : `is not ready (${ready?.status ?? 'no answer'})`
  console.log(`shop     ${machine.url === null ? 'has no address' : `${machine.url} ${readiness}`}`)
  const { replicas, catalogs } = await fetchRemoteClusterStatus(machine.httpUrl)
  for (const process of [...replicas, ...catalogs]) console.log(`         ${line(process)}`)

  return ready?.ok === true ? 0 : 1
}

function line({ name, role, commitIndex, appliedIndex, lag, rssMiB }: RemoteProcessStatus): string {
  if (role === 'down') return `${name.padEnd(11)} down`
  const memory = rssMiB === undefined ? '' : `, ${Math.round(rssMiB)} MiB`
  return `${name.padEnd(11)} ${role.padEnd(9)} at ${commitIndex ?? appliedIndex}, ${lag} behind${memory}`
}

export async function printInstanceLogs(deployment: Deployment, lines: number): Promise<number> {
  const machine = await requireInstance(deployment)
  const { text, isLatest } = await deployment.aws.getConsoleOutput(machine)
  const written = text.trimEnd()
  if (written !== '') console.log(written.split(/\r?\n/).slice(-lines).join('\n'))

  if (!isLatest) {
    console.error(
      `bazaar: of a ${machine.type} that is ${machine.state}, EC2 shows only the minutes after its last start or stop, and those late; for the rest, run journalctl on the machine`,
    )
  }

  return 0
}

export async function benchmarkDeployment(deployment: Deployment, words: readonly string[]): Promise<number> {
  const { id, url } = await requireInstance(deployment)
  if (url === null) throw new DeployError(`${id} has no address`)
  return runBazaar('bench', '--url', url, ...words)
}
