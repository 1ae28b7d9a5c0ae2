import { printSignInLink } from '../sign-in-messages.ts'
import { printBackupStatus } from './backup-status.ts'
import { runBazaar } from './cdk.ts'
import { type Deployment, getStackPlace, requireInstance } from './deployment.ts'
import { DeployError } from './error.ts'
import { describeFailedVolume } from './previous-deployment.ts'
import { describeFailure, fetchFromShop, fetchRemoteClusterStatus, type RemoteProcessStatus } from './shop-api.ts'

export async function printDeploymentStatus(deployment: Deployment): Promise<number> {
  const volumes = await deployment.aws.listDataVolumes(deployment.settings.stackName)
  for (const { id, state, sizeGiB, zone } of volumes) console.log(`volume   ${id} ${state}, ${sizeGiB} GiB in ${zone}`)
  await printSnapshots(deployment)
  await printBackups(deployment)

  const instance = await requireInstance(deployment)
  const { id, state, type, zone, imageId, launchTime, commit } = instance
  const since = launchTime?.toISOString() ?? 'unknown'
  console.log(`machine  ${id} ${state}, ${type} in ${zone}, ${imageId}, since ${since}`)
  console.log(`commit   ${commit}`)

  const readyResponse = await fetchFromShop(instance.httpUrl, '/ready')
  const readiness = readyResponse?.ok === true ? 'is ready' : `is not ready (${await describeFailure(readyResponse)})`
  console.log(`shop     ${instance.url === null ? 'has no IP address' : `${instance.url} ${readiness}`}`)

  const { replicas, catalogs } = await fetchRemoteClusterStatus(instance.httpUrl)
  for (const status of [...replicas, ...catalogs]) console.log(`         ${formatProcessStatus(status)}`)

  const { stackName } = deployment.settings
  await deployment.aws.getStackOutputs(stackName).then(
    outputs => printSignInLink('sign in  ', getStackPlace(deployment), outputs),
    (error: Error) => console.log(`sign in  ${error.message}`),
  )

  return readyResponse?.ok === true ? 0 : 1
}

/** A user who may not list snapshots still gets the rest of the status. */
async function printSnapshots({ aws, settings }: Deployment): Promise<void> {
  try {
    const snapshots = await aws.listSnapshots(settings.stackName)
    for (const { id, state, time } of snapshots) console.log(`snapshot ${id} ${state}, from ${time}`)
  } catch (error) {
    console.log(`snapshot unknown: ${(error as Error).message}`)
  }
}

/** A stack that is being updated has no readable outputs. */
async function printBackups({ aws, settings: { stackName } }: Deployment): Promise<void> {
  try {
    const outputs = await aws.getStackOutputs(stackName)
    if (outputs.Url !== undefined) await printBackupStatus(aws, outputs)

    const volumeProblem = await describeFailedVolume(aws, stackName)
    if (volumeProblem !== null) console.log(`warning: ${volumeProblem}`)
  } catch (error) {
    console.log(`backups  unknown: ${(error as Error).message}`)
  }
}

function formatProcessStatus({ name, role, commitIndex, appliedIndex, lag, rssMiB }: RemoteProcessStatus): string {
  if (role === 'down') return `${name.padEnd(11)} down`

  // If orders need a token, the shop leaves out the log's position, which would reveal how many orders it has.
  const position = commitIndex ?? appliedIndex
  const details = [
    ...(position === undefined ? [] : [`at ${position}`]),
    ...(lag === undefined ? [] : [`${lag} behind`]),
    ...(rssMiB === undefined ? [] : [`${Math.round(rssMiB)} MiB`]),
  ]
  return `${name.padEnd(11)} ${role.padEnd(9)} ${details.join(', ')}`.trimEnd()
}

export async function printInstanceLogs(deployment: Deployment, lines: number): Promise<number> {
  const instance = await requireInstance(deployment)
  const { text, isLatest } = await deployment.aws.getConsoleOutput(instance)
  const output = text.trimEnd()
  if (output !== '') console.log(output.split(/\r?\n/).slice(-lines).join('\n'))

  if (!isLatest) {
    console.error(
      `bazaar: for a ${instance.state} ${instance.type}, EC2 shows only the minutes after the last start or stop, with a delay; for the rest, run journalctl on the instance`,
    )
  }

  return 0
}

export async function benchmarkDeployment(deployment: Deployment, args: readonly string[]): Promise<number> {
  const { id, url } = await requireInstance(deployment)
  if (url === null) throw new DeployError(`${id} has no IP address`)
  return runBazaar('bench', '--url', url, ...args)
}
