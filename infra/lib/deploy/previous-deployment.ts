import { httpPort } from '@bazaar/cli/deploy'
import type { StackSettings } from '../settings.ts'
import type { AwsClient } from './aws-client.ts'
import { DeployError } from './error.ts'

/**
 * Completes the settings from the outputs of the stack's last deployment. Throws a `DeployError` if the orders would be
 * lost.
 *
 * If the instance was deleted, `generation` is incremented. That renames the instance's resources, so CloudFormation,
 * which doesn't notice the deletion, creates them again.
 */
export async function mergePreviousDeployment(requested: StackSettings, aws: AwsClient): Promise<StackSettings> {
  const outputs = await aws.getStackOutputs(requested.stackName)
  const { InstanceId, DataVolumeId = '', DataVolumeZone, Database = null, Orders, Generation = 1 } = outputs
  if (InstanceId === undefined) return requested
  if (Database !== requested.database) throw createDatabaseChangedError(requested.stackName, Database)

  // Keep the last deployment's setting for who may place orders, so a private shop doesn't become public by accident.
  const variables = { ...(Orders && { BAZAAR_ORDERS: Orders }), ...requested.variables }
  const domain = chooseDomain(requested, outputs.Url)
  const settings = { ...requested, variables, domain, generation: Number(Generation) }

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
  if (dataVolume !== null || Database !== null) return { ...settings, dataVolume, generation: settings.generation + 1 }

  throw new DeployError(
    `${InstanceId} and its data volume ${DataVolumeId} are gone: run bazaar deploy restore SNAPSHOT, or destroy the stack and deploy an empty shop`,
  )
}

/** A fresh clone has no saved settings, and deploying from it must not turn HTTPS off by accident. */
function chooseDomain({ domain, isDomainOmitted, port }: StackSettings, previousUrl = ''): string | null {
  const keepsDomain = isDomainOmitted && port === httpPort && previousUrl.startsWith('https://')
  return keepsDomain ? new URL(previousUrl).hostname : domain
}

function createDatabaseChangedError(stackName: string, previousDatabase: string | null): DeployError {
  const location = previousDatabase === null ? 'on its volume' : `in the database named by ${previousDatabase}`
  const value = previousDatabase ?? "''"
  return new DeployError(
    `${stackName} stores its orders ${location}: pass --database ${value} (cdk: -c database=${value}). ` +
      'To move the orders, run bazaar backup and bazaar restore, destroy the stack, and deploy it again',
  )
}
