import * as ec2 from '@aws-sdk/client-ec2'
import { getPostgresHost, splitPostgresUrl } from '@bazaar/contract'
import { canonicalAccountId, type StackSettings, ubuntuImagePattern } from '../settings.ts'
import type { AwsClient, DeployedInstance } from './aws-client.ts'
import { checkCommit, checkLogFormat, type GitRepository } from './commit-checks.ts'
import { DeployError } from './error.ts'
import { mergePreviousDeployment } from './previous-deployment.ts'

export interface PreflightContext {
  aws: AwsClient
  settings: StackSettings
  instance: DeployedInstance | null
}

/** A check returns its result in a few words, or throws a `DeployError` that says what to do. */
type Check = (subject: PreflightContext) => Promise<string>

export const accessChecks: Record<string, Check> = {
  credentials: ({ aws }) => checkCredentials(aws),
  commit: async subject => checkCommit(await repositoryOf(subject), subject.settings.commit),
}

export const environmentChecks: Record<string, Check> = {
  orders: checkOrders,
  'log format': async subject => {
    if (subject.instance === null) return 'there is no log yet'
    return checkLogFormat(await repositoryOf(subject), subject.settings.commit, subject.instance)
  },
  'default VPC': checkVpc,
  'instance type': checkInstanceType,
  quota: checkQuota,
  'key pair': checkKeyPair,
  permission: checkPermission,
}

export async function runPreflightChecks(checks: Record<string, Check>, subject: PreflightContext) {
  for (const [name, check] of Object.entries(checks)) console.log(`  ${name}: ${await check(subject)}`)
}

async function repositoryOf({
  aws,
  settings: { repository, repositoryKey },
}: PreflightContext): Promise<GitRepository> {
  return { url: repository, key: repositoryKey === null ? null : await aws.getParameter(repositoryKey) }
}

/** Describes where the orders will be stored (volume or database), and warns if the previous volume is lost. */
async function checkOrders({ aws, settings, instance }: PreflightContext): Promise<string> {
  const { database, adminToken, dataVolume, generation } = await mergePreviousDeployment(settings, aws)
  if (adminToken !== null) await aws.getParameter(adminToken)
  if (database === null) return `on ${dataVolume?.id ?? instance?.volume ?? 'a new volume'}`

  const address = await aws.getParameter(database)
  try {
    const place = `in ${splitPostgresUrl(address).map(getPostgresHost).join(', ')}`
    if (instance !== null || generation === 1 || dataVolume !== null) return place
    return `${place}; the volume is gone: make its tokens again, and set up a store again if it had one`
  } catch (error) {
    throw new DeployError(`the parameter ${database} ${(error as Error).message}`)
  }
}

async function checkVpc({ aws }: PreflightContext): Promise<string> {
  const Filters = [{ Name: 'is-default', Values: ['true'] }]
  const { Vpcs = [] } = await aws.client.send(new ec2.DescribeVpcsCommand({ Filters }))
  if (Vpcs[0] !== undefined) return `${Vpcs[0].VpcId} in ${aws.region}`

  throw new DeployError(
    `${aws.region} has no default VPC: make it with aws ec2 create-default-vpc --region ${aws.region}`,
  )
}

async function checkInstanceType({ aws, settings: { instanceType } }: PreflightContext): Promise<string> {
  const Filters = [{ Name: 'instance-type', Values: [instanceType] }]
  const request = { LocationType: 'availability-zone', Filters } as const
  const { InstanceTypeOfferings = [] } = await aws.client.send(new ec2.DescribeInstanceTypeOfferingsCommand(request))
  if (InstanceTypeOfferings.length > 0) return `${instanceType} in ${InstanceTypeOfferings.length} zones`

  throw new DeployError(
    `${aws.region} does not offer ${instanceType}: try --instance-type t3.micro, or another --region`,
  )
}

/** Checks that the AWS account's quota allows one more Elastic IP address. */
async function checkQuota({ aws, settings, instance }: PreflightContext): Promise<string> {
  if (instance !== null || (await aws.getStackOutputs(settings.stackName)).Url !== undefined) {
    return 'the stack has its address'
  }

  const { AccountAttributes = [] } = await aws.client.send(new ec2.DescribeAccountAttributesCommand({}))
  const { Addresses = [] } = await aws.client.send(new ec2.DescribeAddressesCommand({}))
  const attribute = AccountAttributes.find(({ AttributeName }) => AttributeName === 'vpc-max-elastic-ips')
  const limit = Number(attribute?.AttributeValues?.[0]?.AttributeValue ?? Number.POSITIVE_INFINITY)
  if (Addresses.length < limit) return `${Addresses.length} Elastic IPs so far`

  throw new DeployError(
    `${Addresses.length} Elastic IPs are taken and the account's limit is ${limit}: release one of them, or ask AWS for more`,
  )
}

async function checkKeyPair({ aws, settings: { ssh } }: PreflightContext): Promise<string> {
  if (ssh === null) return 'none asked for, so no ssh'

  const { KeyPairs = [] } = await aws.client.send(new ec2.DescribeKeyPairsCommand({}))
  const names = KeyPairs.map(({ KeyName }) => KeyName ?? '')
  if (names.includes(ssh.keyPair)) return `${ssh.keyPair}, from ${ssh.from}`

  const known = names.length === 0 ? 'it has none' : `it has ${names.join(', ')}`
  throw new DeployError(`${aws.region} has no key pair ${ssh.keyPair}: ${known}`)
}

/** Asks EC2 whether it would start this machine, but does not start it (`DryRun`). */
async function checkPermission({ aws, settings, instance }: PreflightContext): Promise<string> {
  if (instance !== null) return `${instance.id} is there already`

  const { instanceType, instanceProfile, ssh } = settings
  const ImageId = settings.ami ?? (await newestImage(aws))
  const request: ec2.RunInstancesCommandInput = {
    DryRun: true,
    MinCount: 1,
    MaxCount: 1,
    ImageId,
    InstanceType: instanceType as ec2._InstanceType,
    IamInstanceProfile: instanceProfile === null ? undefined : { Name: instanceProfile },
    KeyName: ssh?.keyPair,
  }

  try {
    await aws.client.send(new ec2.RunInstancesCommand(request))
  } catch (error) {
    const { name, message } = error as Error
    if (name === 'DryRunOperation') return `may run ${ImageId}`
    throw new DeployError(`EC2 would not run ${ImageId} as ${instanceType}: ${name}: ${message}`)
  }

  throw new DeployError('EC2 took a question for an order: look for an instance that should not be there')
}

async function newestImage(cloud: AwsClient): Promise<string> {
  const request = { Owners: [canonicalAccountId], Filters: [{ Name: 'name', Values: [ubuntuImagePattern] }] }
  const { Images = [] } = await cloud.client.send(new ec2.DescribeImagesCommand(request))
  const [newest] = Images.sort((one, other) => (other.CreationDate ?? '').localeCompare(one.CreationDate ?? ''))
  if (newest?.ImageId !== undefined) return newest.ImageId
  throw new DeployError(`${cloud.region} has no image ${ubuntuImagePattern}: say which with --ami`)
}

/** How long the credentials must remain valid. If they expired during a deployment, the stack would be left half built. */
const neededMinutes = 15

const howToGetCredentials =
  'in a Learner Lab: start the lab, open AWS Details, and put what "AWS CLI" shows into ~/.aws/credentials; ' +
  'elsewhere: aws configure, or aws sso login'

async function checkCredentials(cloud: AwsClient): Promise<string> {
  const { expiration, sessionToken } = await cloud.client.config.credentials().catch(error => {
    throw new DeployError(`no credentials (${(error as Error).message}): ${howToGetCredentials}`)
  })
  const minutes = expiration === undefined ? null : Math.floor((expiration.getTime() - Date.now()) / 60_000)
  if (minutes !== null && minutes < neededMinutes) {
    throw new DeployError(
      `the credentials end in ${minutes} minutes, a deployment may take ${neededMinutes}: renew them`,
    )
  }

  // A small request, only to find out whether AWS accepts the credentials.
  await cloud.client.send(new ec2.DescribeAccountAttributesCommand({})).catch(error => {
    const { name, message, $metadata } = error as ec2.EC2ServiceException
    if ($metadata?.httpStatusCode === undefined) {
      throw new DeployError(`EC2 in ${cloud.region} does not answer: ${message}`)
    }

    throw new DeployError(`AWS refuses the credentials (${name}: ${message}): ${howToGetCredentials}`)
  })
  if (minutes !== null) return `valid in ${cloud.region} for ${Math.floor(minutes / 60)} h ${minutes % 60} min`

  return sessionToken === undefined
    ? `valid in ${cloud.region} until they are withdrawn`
    : `valid in ${cloud.region} now; they are temporary and do not say until when (a Learner Lab session lasts four hours)`
}
