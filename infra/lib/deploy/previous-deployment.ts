import { applyNewStackDefaults, type StackSettings } from '../settings.ts'
import type { AwsClient } from './aws-client.ts'
import { readImageId } from './deployed-choices.ts'
import { DeployError } from './error.ts'

/**
 * Completes the settings with the image and the volume of the stack's last deployment. Throws a `DeployError` if the
 * orders would be lost.
 *
 * If the instance was deleted, `generation` is incremented. That renames the instance's resources, so CloudFormation,
 * which doesn't notice the deletion, creates them again.
 */
export async function mergePreviousDeployment(requested: StackSettings, aws: AwsClient): Promise<StackSettings> {
  const outputs = await aws.getStackOutputs(requested.stackName)
  const { InstanceId, DataVolumeId = '', DataVolumeZone, Database = null, Generation = 1 } = outputs
  if (outputs.Url === undefined) return applyNewStackDefaults(requested)
  if (InstanceId === undefined) return requested
  if (Database !== requested.database) throw createDatabaseChangedError(requested.stackName, Database)

  const settings = { ...requested, generation: Number(Generation) }
  const instance = await aws.findInstance(requested.stackName, InstanceId)
  if (instance !== null) {
    const reusedVolume = DataVolumeZone === undefined ? null : { id: DataVolumeId, zone: DataVolumeZone }
    return {
      ...settings,
      // Another image would make CloudFormation replace the instance.
      ami: requested.ami ?? instance.imageId,
      dataVolume: settings.generation === 1 ? (requested.dataVolume ?? reusedVolume) : reusedVolume,
    }
  }

  // The instance is gone. Reuse the requested volume if it still exists, or else the previous one.
  const preferredId = requested.dataVolume?.id ?? DataVolumeId
  const volumes = await aws.listDataVolumes(requested.stackName, [preferredId, DataVolumeId])
  const usableVolumes = volumes.filter(({ state }) => !/^(deleting|deleted|error)$/.test(state))
  const dataVolume = usableVolumes.find(({ id }) => id === preferredId) ?? usableVolumes[0] ?? null
  if (dataVolume !== null || Database !== null) {
    const ami = requested.ami ?? (await findPreviousImage(aws, requested.stackName))
    return { ...settings, ami, dataVolume, generation: settings.generation + 1 }
  }

  throw new DeployError(
    `${InstanceId} and its data volume ${DataVolumeId} are gone: run bazaar deploy restore SNAPSHOT, or destroy the stack and deploy an empty shop`,
  )
}

/** Returns null if the image is no longer available. */
async function findPreviousImage(aws: AwsClient, stackName: string): Promise<string | null> {
  const imageId = readImageId(await aws.getTemplate(stackName))
  return imageId !== null && (await aws.hasImage(imageId)) ? imageId : null
}

function createDatabaseChangedError(stackName: string, previousDatabase: string | null): DeployError {
  const location = previousDatabase === null ? 'on its volume' : `in the database named by ${previousDatabase}`
  const value = previousDatabase ?? "''"
  return new DeployError(
    `${stackName} stores its orders ${location}: pass --database ${value} (cdk: -c database=${value}). ` +
      'To move the orders, run bazaar backup and bazaar restore, destroy the stack, and deploy it again',
  )
}
