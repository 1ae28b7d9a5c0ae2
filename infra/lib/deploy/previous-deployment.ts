import type { StackSettings } from '../settings.ts'
import type { AwsClient } from './aws-client.ts'
import { DeployError } from './error.ts'

/**
 * Completes the settings with the outputs of the stack's last deployment. Throws a `DeployError` if the orders would be lost.
 *
 * If the machine was deleted, `generation` is incremented. That gives the machine's resources new names, so that CloudFormation,
 * which does not notice the deletion, creates them again.
 */
export async function mergePreviousDeployment(given: StackSettings, cloud: AwsClient): Promise<StackSettings> {
  const outputs = await cloud.getStackOutputs(given.stackName)
  const { InstanceId, DataVolumeId = '', DataVolumeZone, Database = null, Orders, Generation = 1 } = outputs
  if (InstanceId === undefined) return given
  if (Database !== given.database) {
    const [place, option] = Database === null ? ['on its volume', "''"] : [`in the database of ${Database}`, Database]
    throw new DeployError(
      `${given.stackName} has its orders ${place}: say --database ${option} (cdk: -c database=${option}). To move the orders, run bazaar backup and bazaar restore, destroy the stack, and deploy it again`,
    )
  }

  // Keeps the last deployment's setting for who may place orders, so that a private shop does not become public by accident.
  const variables = { ...(Orders && { BAZAAR_ORDERS: Orders }), ...given.variables }
  const settings = { ...given, variables, generation: Number(Generation) }
  if ((await cloud.findInstance(given.stackName, InstanceId)) !== null) {
    const taken = DataVolumeZone === undefined ? null : { id: DataVolumeId, zone: DataVolumeZone }
    return { ...settings, dataVolume: settings.generation === 1 ? (given.dataVolume ?? taken) : taken }
  }

  const wanted = given.dataVolume?.id ?? DataVolumeId
  const found = await cloud.listDataVolumes(given.stackName, [wanted, DataVolumeId])
  const left = found.filter(({ state }) => !/^(deleting|deleted|error)$/.test(state))
  const dataVolume = left.find(({ id }) => id === wanted) ?? left[0] ?? null
  if (dataVolume !== null || Database !== null) return { ...settings, dataVolume, generation: settings.generation + 1 }

  throw new DeployError(
    `${InstanceId} and ${DataVolumeId} with the orders are gone: go on with bazaar deploy restore SNAPSHOT, or destroy the stack and deploy an empty shop`,
  )
}
