import { askPerson } from '@bazaar/cli/terminal'
import { cdk } from './cdk.ts'
import type { StoredVolume } from './cloud.ts'
import { type Deployment, newestImage, saveSettings, takenVolume } from './deployment.ts'
import { DeployError } from './error.ts'
import type { DeployOptions } from './options.ts'

export async function destroy(deployment: Deployment, { yes, withData }: DeployOptions): Promise<number> {
  const { cloud, settings, context } = deployment
  const { stackName } = settings
  const [machine, volumes] = await Promise.all([cloud.machine(stackName), cloud.dataVolumes(stackName)])
  const ends = machine === null ? 'no machine' : `${machine.id} and its address`
  console.log(`${stackName} in ${cloud.region}: ${ends} will be deleted`)

  for (const { id, sizeGiB, zone } of volumes) {
    console.log(`${id} (${sizeGiB} GiB in ${zone}) with its orders will be ${withData ? 'deleted' : 'kept'}`)
  }

  const answer = yes ? stackName : await askPerson(`Type ${stackName} to go on: `)
  if (answer === null) throw new DeployError('nobody can be asked here: say --yes to destroy')
  if (answer !== stackName) {
    console.log('nothing was deleted')
    return 1
  }

  await cdk(cloud.region, { ...context, commit: settings.commit }, ['destroy', '--force'])
  saveSettings({}, newestImage)
  for (const volume of volumes) {
    if (withData) await cloud.deleteVolume(volume.id)
    console.log(withData ? `${volume.id} is deleted` : kept(volume))
  }

  if (withData) saveSettings({}, takenVolume)
  return 0
}

export function kept({ id, zone }: StoredVolume): string {
  return `${id} is kept: bazaar deploy --data-volume ${id} --zone ${zone} takes it over, destroy --with-data deletes it`
}
