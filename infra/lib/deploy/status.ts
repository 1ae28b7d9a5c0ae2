import { runBazaar } from './cdk.ts'
import { type Deployment, machineOf } from './deployment.ts'
import { DeployError } from './error.ts'
import { answerOf, clusterAt, type Process } from './shop.ts'

export async function status(deployment: Deployment): Promise<number> {
  const volumes = await deployment.cloud.dataVolumes(deployment.settings.stackName)
  for (const { id, state, sizeGiB, zone } of volumes) console.log(`volume   ${id} ${state}, ${sizeGiB} GiB in ${zone}`)
  const machine = await machineOf(deployment)
  const { id, state, type, zone, imageId, launchTime, commit } = machine
  const since = launchTime?.toISOString() ?? 'unknown'
  console.log(`machine  ${id} ${state}, ${type} in ${zone}, ${imageId}, since ${since}`)
  console.log(`commit   ${commit}`)

  const ready = await answerOf(machine.plainUrl, '/ready')
  const readiness = ready?.ok === true ? 'is ready' : `is not ready (${ready?.status ?? 'no answer'})`
  console.log(`shop     ${machine.url === null ? 'has no address' : `${machine.url} ${readiness}`}`)
  const { replicas, catalogs } = await clusterAt(machine.plainUrl)
  for (const process of [...replicas, ...catalogs]) console.log(`         ${line(process)}`)

  return ready?.ok === true ? 0 : 1
}

function line({ name, role, commitIndex, appliedIndex, lag, rssMiB }: Process): string {
  if (role === 'down') return `${name.padEnd(11)} down`
  const memory = rssMiB === undefined ? '' : `, ${Math.round(rssMiB)} MiB`
  return `${name.padEnd(11)} ${role.padEnd(9)} at ${commitIndex ?? appliedIndex}, ${lag} behind${memory}`
}

export async function logs(deployment: Deployment, lines: number): Promise<number> {
  const machine = await machineOf(deployment)
  const { text, isLatest } = await deployment.cloud.console(machine)
  const written = text.trimEnd()
  if (written !== '') console.log(written.split(/\r?\n/).slice(-lines).join('\n'))

  if (!isLatest) {
    console.error(
      `bazaar: of a ${machine.type} that is ${machine.state}, EC2 shows only the minutes after its last start or stop, and those late; for the rest, run journalctl on the machine`,
    )
  }

  return 0
}

export async function bench(deployment: Deployment, words: readonly string[]): Promise<number> {
  const { id, url } = await machineOf(deployment)
  if (url === null) throw new DeployError(`${id} has no address`)
  return runBazaar('bench', '--url', url, ...words)
}
