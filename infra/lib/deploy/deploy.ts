import { lookup } from 'node:dns/promises'
import * as ec2 from '@aws-sdk/client-ec2'
import type { promptUser } from '@bazaar/cli/terminal'
import type { StackSettings } from '../settings.ts'
import type { AwsClient, DeployedInstance } from './aws-client.ts'
import { runBazaar, runCdk } from './cdk.ts'
import { cachedImageKeyPattern, type Deployment, requireInstance, saveCdkContext } from './deployment.ts'
import { formatRetainedVolumeNotice } from './destroy.ts'
import { accessChecks, environmentChecks, runPreflightChecks } from './preflight.ts'

/** How long the shop may take to accept orders after CloudFormation has finished. Matches `opening_limit` in user-data.sh. */
const openingLimit = '180s'

/** Deploys the commit to the stack's EC2 instance, which is created if there is none. Returns the exit status. */
export async function deploy(given: Deployment, wanted: 'any' | 'existing', ask: typeof promptUser): Promise<number> {
  const { aws } = given
  console.log(`checking before ${given.settings.commit.slice(0, 12)} is deployed as ${given.settings.stackName}`)
  await runPreflightChecks(accessChecks, { aws, settings: given.settings, instance: null })
  const machine =
    wanted === 'existing' ? await requireInstance(given) : await aws.findInstance(given.settings.stackName)
  const deployment = await withType(given, machine, ask)
  const { settings } = deployment
  await runPreflightChecks(environmentChecks, { aws, settings, instance: machine })

  // AWS's accounts for students (Learner Lab) stop the machine after each session. But a deployment needs a running machine.
  if (machine?.state === 'stopped') {
    console.log(`${machine.id} is stopped; starting it`)
    await aws.startInstance(machine.id)
  }

  saveCdkContext(deployment.context, ...(machine === null ? [cachedImageKeyPattern] : []))
  console.log('deploying; the machine is done when its shop is open, which takes it five to ten minutes the first time')
  const { commit, repository } = settings

  // An existing machine keeps its Ubuntu image (AMI), because CloudFormation would replace the machine if the image changed.
  const image = machine === null ? {} : { ami: machine.imageId }
  const context = { ...deployment.context, commit, repository, ...image }
  const command = ['deploy', '--method', 'direct', '--require-approval', 'never', '--progress', 'events']
  await runCdk(aws.region, context, command).catch(async error => {
    const volumes = await aws.listDataVolumes(settings.stackName)
    for (const volume of volumes) {
      if (volume.state === 'available') console.log(formatRetainedVolumeNotice(volume))
    }

    throw error
  })

  const {
    Url: url = '',
    PlainUrl: plainUrl = '',
    Session: session = '',
  } = await aws.getStackOutputs(settings.stackName)
  const status = await runBazaar('deploy', 'check', '--url', plainUrl, '--wait', openingLimit)
  console.log(`\nthe shop     ${url}\na session    ${session}\nlook-ups     bazaar deploy bench --p 0`)
  const noDomain = 'none: orders and the admin token can be read on their way; for HTTPS say --domain shop.example'
  const { domain } = settings
  console.log(
    `encryption   ${domain === null ? noDomain : await describeDnsStatus(domain, new URL(plainUrl).hostname)}`,
  )

  return status
}

/** Picks an EC2 instance type if the user gave none: the existing machine's type, or else a default. */
async function withType(given: Deployment, machine: DeployedInstance | null, ask: typeof promptUser) {
  const { aws, settings, context } = given
  if (context.instanceType !== undefined) return given
  const instanceType = machine?.type ?? (await chooseDefaultInstanceType(settings, aws, ask))
  if (instanceType === settings.instanceType) return given

  return { ...given, settings: { ...settings, instanceType }, context: { ...context, instanceType } }
}

const addressesOf = (name: string): Promise<{ address: string }[]> => lookup(name, { all: true, family: 4 })

/** Returns a message on whether the domain resolves to the machine's IP address, which the HTTPS certificate requires. */
export async function describeDnsStatus(domain: string, address: string, resolve = addressesOf): Promise<string> {
  const found = (await resolve(domain).catch(() => [])).map(({ address }) => address)
  if (found.includes(address)) return `${domain} leads to ${address}; the first certificate takes a minute`
  return `${domain} leads to ${found.join(', ') || 'nowhere'}: give it an A record with ${address}; within half an hour after that it has its certificate`
}

/** Returns the default instance type. If the account's free tier lacks that type, offers the user the smallest free one. */
export async function chooseDefaultInstanceType(
  { instanceType }: StackSettings,
  cloud: AwsClient,
  ask: typeof promptUser,
): Promise<string> {
  const free = await freeTypes(cloud)
  const [smallest] = free
  if (smallest === undefined || free.includes(instanceType)) return instanceType

  console.log(`  free tier: this account's has ${smallest}, not ${instanceType}, which AWS's free plan refuses`)
  const answer = await ask(`Deploy on ${smallest} instead? (Y/n) `)
  if (answer !== null) return /^n/i.test(answer) ? instanceType : smallest

  console.log(`  if the account is on the free plan, say --instance-type ${smallest}`)
  return instanceType
}

/** The x86 instance types in the account's free tier, sorted by memory, smallest first. */
async function freeTypes(cloud: AwsClient): Promise<string[]> {
  const Filters = [
    { Name: 'free-tier-eligible', Values: ['true'] },
    { Name: 'processor-info.supported-architecture', Values: ['x86_64'] },
  ]
  const { InstanceTypes = [] } = await cloud.client.send(new ec2.DescribeInstanceTypesCommand({ Filters }))
  const memory = ({ MemoryInfo }: ec2.InstanceTypeInfo) => MemoryInfo?.SizeInMiB ?? 0

  return InstanceTypes.sort((one, other) => memory(one) - memory(other)).map(({ InstanceType = '' }) => InstanceType)
}
