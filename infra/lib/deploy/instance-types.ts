import * as ec2 from '@aws-sdk/client-ec2'
import type { StackSettings } from '../settings.ts'
import type { AwsClient } from './aws-client.ts'
import { DeployError } from './error.ts'
import { readAllPages } from './pages.ts'

/** Every region offers this type, and AWS's free plan allows it. */
const fallbackInstanceType = 't3.micro'

/** Returns a type to try instead of one that isn't offered. A few old zones have T2 instances, but no T3. */
export function suggestOtherType(missingType: string): string {
  return missingType.startsWith('t3.') ? 't2.micro' : fallbackInstanceType
}

/** @param zone the only zone that counts, if the instance or its volume is already in one */
export async function countZonesOffering(aws: AwsClient, instanceType: string, zone?: string): Promise<number> {
  const Filters = [{ Name: 'instance-type', Values: [instanceType] }]
  if (zone) Filters.push({ Name: 'location', Values: [zone] })

  const request = { LocationType: 'availability-zone', Filters } as const
  const InstanceTypeOfferings = await readAllPages(
    ec2.paginateDescribeInstanceTypeOfferings(aws, request),
    page => page.InstanceTypeOfferings,
  )
  return InstanceTypeOfferings.length
}

/**
 * Returns t3.micro if the account's free tier has it, and otherwise the tier's smallest x86 type. Null if the tier is
 * empty or includes `instanceType`.
 */
export async function findFreeAlternative(aws: AwsClient, instanceType: string): Promise<string | null> {
  const Filters = [
    { Name: 'free-tier-eligible', Values: ['true'] },
    { Name: 'processor-info.supported-architecture', Values: ['x86_64'] },
  ]
  const InstanceTypes = await readAllPages(
    ec2.paginateDescribeInstanceTypes(aws, { Filters }),
    page => page.InstanceTypes,
  )
  const isFree = (type: string) => InstanceTypes.some(({ InstanceType }) => InstanceType === type)
  if (isFree(instanceType)) return null

  // Other free types are just as small, and EC2 lists them in no fixed order.
  if (isFree(fallbackInstanceType)) return fallbackInstanceType

  const getMemoryMiB = ({ MemoryInfo }: ec2.InstanceTypeInfo) => MemoryInfo?.SizeInMiB ?? 0
  return InstanceTypes.sort((a, b) => getMemoryMiB(a) - getMemoryMiB(b))[0]?.InstanceType ?? null
}

/**
 * Checks a new type for `cdk deploy`, and throws a `DeployError` if the zone or region lacks it. A type outside
 * the free tier only returns a warning, because EC2 doesn't tell whether the account is on the free plan. So does a
 * failed lookup, because a deployment doesn't need these permissions.
 */
export async function checkInstanceTypeForCdk(
  aws: AwsClient,
  { stackName, instanceType }: Pick<StackSettings, 'stackName' | 'instanceType'>,
  zone?: string,
): Promise<string | null> {
  const alternative = await findFreeAlternative(aws, instanceType).catch((error: Error) => error)
  const zoneCount = await countZonesOffering(aws, instanceType, zone).catch((error: Error) => error)
  const suggestion = typeof alternative === 'string' ? alternative : fallbackInstanceType
  const command = `npx cdk deploy -c region=${aws.region} -c stack=${stackName}`
  const advise = (type: string) => `keep your other options, and run: ${command} -c instanceType=${type}`
  if (zoneCount === 0) {
    const otherType = typeof alternative === 'string' ? alternative : suggestOtherType(instanceType)
    throw new DeployError(`${zone || aws.region} does not offer ${instanceType}; ${advise(otherType)}`)
  }

  if (typeof alternative === 'string') {
    return `AWS's free plan can't launch a ${instanceType}. If your account is on that plan, ${advise(suggestion)}`
  }

  const failure = [alternative, zoneCount].find(result => result instanceof Error)
  if (failure === undefined) return null

  const warning = `warning: can't check whether you can launch a ${instanceType} (${failure})`
  return suggestion === instanceType ? warning : `${warning}. If EC2 rejects it, ${advise(suggestion)}`
}
