import type { DeployOptions } from '@bazaar/cli/deploy'
import { CommandLineError, type promptUser } from '@bazaar/terminal'
import { parseStackSettings } from '../settings.ts'
import { assertBucketExists } from './buckets.ts'
import { readConfiguredContext } from './cdk-settings.ts'
import { deploy } from './deploy.ts'
import type { Choices } from './deployed-choices.ts'
import { type Deployment, formatDeployCommand, getStackPlace, parseContext } from './deployment.ts'
import { DeployError } from './error.ts'
import { createInstanceExistsError } from './previous-deployment.ts'
import { formatSetOptions, formatShopCommand, getRequestedOptions, shopOptionKeys } from './shop-options.ts'

/** Deploys a new instance whose volume comes from a bucket or a snapshot. */
export async function restore(
  deployment: Deployment,
  { commandArgs: [source = 'none'], context: passed, until }: DeployOptions,
  prompt: typeof promptUser,
): Promise<number> {
  if (source.startsWith('s3://')) return deploy(await prepareBucket(deployment, source, until, passed), 'any', prompt)

  if (!/^snap-[0-9a-f]{8,17}$/.test(source)) {
    throw new CommandLineError(`restore needs a snapshot id from bazaar deploy backup, or s3://BUCKET, got ${source}`)
  }
  if (until !== undefined)
    throw new CommandLineError('--until needs s3://BUCKET, because a snapshot has only one state')

  return deploy(await prepareSnapshot(deployment, source, passed), 'any', prompt)
}

/** The new instance restores by itself, onto a new volume. A volume that the stack or the clone remembers stays unused. */
async function prepareBucket(
  deployment: Deployment,
  source: string,
  until: string | undefined,
  passed: Choices,
): Promise<Deployment> {
  const { aws, settings, context } = deployment
  const newVolume = { dataVolume: passed.dataVolume ?? '', zone: passed.zone ?? '' }
  const choices = { ...getRequestedOptions(deployment), ...newVolume, restoreFrom: source, restoreUntil: until }
  const { restore } = parseContext(parseStackSettings, choices)

  const instance = await aws.findInstance(settings.stackName)
  if (instance !== null) throw createInstanceExistsError(instance.id, getStackPlace(deployment))
  await assertBucketExists(aws, restore?.bucket ?? '')

  printOptions(deployment, passed, 'destroy')
  return { ...deployment, settings: { ...settings, restore, dataVolume: null }, context: { ...context, ...newVolume } }
}

/** Creates a volume from the snapshot. */
async function prepareSnapshot(deployment: Deployment, snapshot: string, passed: Choices): Promise<Deployment> {
  const { aws, settings, context } = deployment
  const instance = await aws.findInstance(settings.stackName)
  if (instance !== null) {
    const destroyCommand = formatDeployCommand(deployment, 'destroy')
    throw new DeployError(`${instance.id} still exists: run ${destroyCommand} first, which keeps its volume`)
  }

  const { zone } = await aws.describeSnapshot(snapshot)
  if (zone === null) throw new DeployError(`${snapshot} has no zone tag: use a snapshot from bazaar deploy backup`)

  printOptions(deployment, passed, 'backup')
  const id = await aws.createVolume(snapshot, zone, settings.stackName)
  console.log(`restored ${snapshot} to ${id} in ${zone}; if a later step fails, continue with
${formatShopCommand(deployment, getRequestedOptions(deployment), '--data-volume', id, '--zone', zone)}`)

  const restoredSettings = { ...settings, dataVolume: { id, zone } }
  return { ...deployment, settings: restoredSettings, context: { ...context, dataVolume: id, zone } }
}

/** @param printedBy the command that prints a restore command with all of a shop's options */
function printOptions(deployment: Deployment, passed: Choices, printedBy: 'backup' | 'destroy'): void {
  const options = formatSetOptions(getRequestedOptions(deployment))
  console.log(`restoring with ${options.join(' ')}; all other options have their defaults`)
  if (hasOwnOptions(deployment, passed)) return

  console.error(
    `warning: no options were passed, and none are saved for ${deployment.settings.stackName}, so the shop comes back ` +
      `on plain HTTP. To get the same shop, use the restore command that bazaar deploy ${printedBy} printed`,
  )
}

/** The options that are inherited from another stack don't count, because they say nothing about this shop. */
function hasOwnOptions({ deployed, context, isSavedForOther }: Deployment, passed: Choices): boolean {
  const own = { ...deployed, ...readConfiguredContext(), ...(isSavedForOther ? passed : context) }
  return shopOptionKeys.some(key => key !== 'commit' && own[key] !== undefined)
}
