import { setTimeout as sleep } from 'node:timers/promises'
import { CommandLineError, type promptUser } from '@bazaar/cli/terminal'
import type { AwsClient } from './aws-client.ts'
import { deploy } from './deploy.ts'
import { type Deployment, requireInstance } from './deployment.ts'
import { DeployError } from './error.ts'

/** How long a snapshot may take. The first snapshot of a volume copies everything, and later ones only what has changed. */
const completionMaxMs = 3_600_000
const pollMs = 5_000

/** Snapshots the data volume without stopping the shop, and prints how to restore the snapshot. */
export async function backUpToSnapshot(deployment: Deployment): Promise<number> {
  const { aws, settings } = deployment
  const machine = await requireInstance(deployment)
  const { id, volume } = machine
  if (volume === null) throw new DeployError(`${id} has no volume with orders`)

  const snapshot = await aws.createSnapshot(volume, settings.stackName, machine.zone)
  console.log(`${snapshot} has all that is on ${volume} at this moment; AWS copies it now`)
  await waitForSnapshot(aws, snapshot)
  console.log(`${snapshot} is complete. To go back to it, on a new machine:

bazaar deploy destroy     # keeps the volume that is in use now
bazaar deploy restore ${snapshot}`)

  return 0
}

/** Shows the progress of a snapshot until it is complete. Throws a `DeployError` if it fails or takes too long. */
export async function waitForSnapshot(cloud: AwsClient, id: string, everyMs = pollMs, limitMs = completionMaxMs) {
  const deadline = performance.now() + limitMs
  let shown = ''
  while (true) {
    const { state, progress, reason } = await cloud.describeSnapshot(id)
    if (state === 'completed') return
    if (state === 'error') throw new DeployError(`${id} failed: ${reason}`)

    if (progress !== shown) console.log(`  ${progress} copied`)
    shown = progress
    if (performance.now() > deadline) {
      throw new DeployError(
        `${id} is not complete after ${limitMs / 60_000} minutes; AWS goes on with it, and shows its state`,
      )
    }

    await sleep(everyMs)
  }
}

export async function restoreFromSnapshot(
  deployment: Deployment,
  snapshot = 'none',
  ask: typeof promptUser,
): Promise<number> {
  if (!/^snap-[0-9a-f]{8,17}$/.test(snapshot)) {
    throw new CommandLineError(`restore needs the id of a snapshot, as deploy backup shows it, got ${snapshot}`)
  }

  const { aws, settings, context } = deployment
  const machine = await aws.findInstance(settings.stackName)
  if (machine !== null) {
    throw new DeployError(`${machine.id} has a volume: take it down with bazaar deploy destroy, which keeps it`)
  }

  const { zone } = await aws.describeSnapshot(snapshot)
  if (zone === null) throw new DeployError(`${snapshot} does not say its zone, as those of bazaar deploy backup do`)

  const id = await aws.createVolume(snapshot, zone, settings.stackName)
  console.log(`${id} in ${zone} has the orders of ${snapshot}; should a later step fail, go on with
bazaar deploy --data-volume ${id} --zone ${zone}`)
  const withVolume = { ...settings, dataVolume: { id, zone } }

  return deploy({ aws, settings: withVolume, context: { ...context, dataVolume: id, zone } }, 'any', ask)
}
