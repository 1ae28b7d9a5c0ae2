import { promptUser } from '@bazaar/cli/terminal'
import type { DataVolumeInfo } from './aws-client.ts'
import { runCdk } from './cdk.ts'
import { cachedImageKeyPattern, type Deployment, saveCdkContext, volumeKeyPattern } from './deployment.ts'
import { DeployError } from './error.ts'
import type { DeployOptions } from './options.ts'

export async function destroy(deployment: Deployment, { yes, withData }: DeployOptions): Promise<number> {
  const { aws, settings, context } = deployment
  const { stackName } = settings
  const [machine, volumes] = await Promise.all([aws.findInstance(stackName), aws.listDataVolumes(stackName)])
  const ends = machine === null ? 'no machine' : `${machine.id} and its address`
  console.log(`${stackName} in ${aws.region}: ${ends} will be deleted`)

  for (const { id, sizeGiB, zone } of volumes) {
    console.log(`${id} (${sizeGiB} GiB in ${zone}) with its orders will be ${withData ? 'deleted' : 'kept'}`)
  }

  const answer = yes ? stackName : await promptUser(`Type ${stackName} to go on: `)
  if (answer === null) throw new DeployError('nobody can be asked here: say --yes to destroy')
  if (answer !== stackName) {
    console.log('nothing was deleted')
    return 1
  }

  await runCdk(aws.region, { ...context, commit: settings.commit }, ['destroy', '--force'])
  saveCdkContext({}, cachedImageKeyPattern)
  for (const volume of volumes) {
    if (withData) await aws.deleteVolume(volume.id)
    console.log(withData ? `${volume.id} is deleted` : formatRetainedVolumeNotice(volume))
  }

  if (withData) saveCdkContext({}, volumeKeyPattern)
  return 0
}

export function formatRetainedVolumeNotice({ id, zone }: DataVolumeInfo): string {
  return `${id} is kept: bazaar deploy --data-volume ${id} --zone ${zone} takes it over, destroy --with-data deletes it`
}
