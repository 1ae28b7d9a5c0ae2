/** What the CDK app asks AWS. The AWS SDK is slow to load, so the modules that use it are imported late. */
import { parseSignInDigest } from '@bazaar/contract'
import type { StackSettings } from '../settings.ts'
import type { SignInTarget } from '../sign-in.ts'
import type { AwsClient } from './aws-client.ts'
import { explainAwsError } from './aws-errors.ts'
import type { Launcher } from './cdk-context.ts'
import { type Choices, fetchDeployedChoices } from './deployed-choices.ts'
import { DeployError, describeMissingVpc } from './error.ts'

/** `deployed` has the last deployment's choices. It's empty if there was none, or it wasn't read. */
export type StackLookup =
  | { state: 'read'; aws: AwsClient; deployed: Choices }
  | { state: 'unreadable'; aws: AwsClient; deployed: Choices; cause: Error }
  | { state: 'no access'; aws: null; deployed: Choices; cause: Error }

/** The settings after a look at the stack's last deployment. `target` is null if that couldn't be seen. */
export interface ResolvedStack {
  settings: StackSettings
  target: SignInTarget | null
  warning: string | null
}

/** Doesn't throw, because `cdk destroy` needs a stack even if the last deployment can't be read. */
export async function lookUpStack(
  { stackName, environment }: Pick<StackSettings, 'stackName' | 'environment'>,
  region: string | undefined,
  launcher: Launcher | null,
): Promise<StackLookup> {
  let aws: AwsClient
  try {
    if (environment === null) throw await explainMissingAccount(region, launcher)
    aws = await connectToAccount(environment, launcher)
  } catch (error) {
    return { state: 'no access', aws: null, deployed: {}, cause: error as Error }
  }

  try {
    return { state: 'read', aws, deployed: await fetchDeployedChoices(aws, stackName) }
  } catch (error) {
    return { state: 'unreadable', aws, deployed: {}, cause: error as Error }
  }
}

/** The CDK doesn't tell the app why it found no account, so a deployment signs in once more to get the reason. */
async function explainMissingAccount(region: string | undefined, launcher: Launcher | null): Promise<Error> {
  if (launcher?.isDeploying) {
    const { AwsClient } = await import('./aws-client.ts')
    const aws = await AwsClient.forRegion(region, launcher.connection)
    const found = await aws.getAccountId().catch((error: Error) => error)
    if (found instanceof Error) return explainAwsError(found, aws.region)
  }

  return new Error('the CDK found no working AWS credentials: run aws configure or aws login, or set AWS_PROFILE')
}

/** Throws unless this process can reach the account. */
async function connectToAccount(
  environment: NonNullable<StackSettings['environment']>,
  launcher: Launcher | null,
): Promise<AwsClient> {
  const { AwsClient } = await import('./aws-client.ts')
  const aws = await AwsClient.forRegion(environment.region, launcher?.connection)
  const found = await aws.getAccountId().catch((error: Error) => error)
  if (found === environment.account) return aws
  if (found instanceof DeployError) throw found
  // The account is read from a VPC's default security group, so this region has no VPC at all.
  if (found === undefined) throw new DeployError(describeMissingVpc(aws.region))

  const advice = launcher === null ? '; if you pass --profile, --proxy or --ca-bundle-path, use npx cdk' : ''
  const explained = found instanceof Error ? explainAwsError(found, aws.region) : null
  if (explained instanceof DeployError) throw new DeployError(explained.message + advice)

  const cause = found instanceof Error ? String(found) : `the credentials are for account ${found}`
  throw new Error(`can't read the last deployment in account ${environment.account} (${cause})${advice}`)
}

/** A failed lookup isn't an error, because a deployment doesn't need the permission for it. */
export async function assertDefaultVpc(aws: AwsClient): Promise<void> {
  const isMissing = await aws.findDefaultVpc().then(
    vpcId => vpcId === null,
    () => false,
  )
  if (isMissing) throw new DeployError(describeMissingVpc(aws.region))
}

/** Completes the settings from the stack's last deployment. Throws if they must not be deployed. */
export async function resolveStack(
  requested: StackSettings,
  lookup: StackLookup,
  { mayDeploy, checksType }: { mayDeploy: boolean; checksType: boolean },
): Promise<ResolvedStack> {
  if (lookup.state === 'read') return resolveInAccount(requested, lookup.aws, checksType)
  if (lookup.state === 'unreadable' || mayDeploy) throw lookup.cause

  return resolveWithoutAccess(requested, lookup.cause)
}

async function resolveInAccount(requested: StackSettings, aws: AwsClient, checksType: boolean): Promise<ResolvedStack> {
  const { describeFailedVolume, mergePreviousDeployment } = await import('./previous-deployment.ts')
  const { resolveBackupSupport } = await import('./preflight.ts')
  const { checkInstanceTypeForCdk } = await import('./instance-types.ts')
  const { stackName, environment } = requested

  const settings = await resolveBackupSupport(aws, await mergePreviousDeployment(requested, aws))
  const previous = parseSignInDigest((await aws.getStackOutputs(stackName)).SignInDigest)
  const instance = await aws.findInstance(stackName)
  const target = { name: `${environment?.account}/${aws.region}`, previous, hasInstance: instance !== null }

  const zone = instance?.zone ?? settings.dataVolume?.zone
  const needsCheck = checksType && instance?.type !== settings.instanceType
  const typeWarning = needsCheck ? await checkInstanceTypeForCdk(aws, settings, zone) : null
  const volumeProblem = await describeFailedVolume(aws, stackName)

  return { settings, target, warning: volumeProblem === null ? typeWarning : `warning: ${volumeProblem}` }
}

function resolveWithoutAccess(settings: StackSettings, cause: Error): ResolvedStack {
  if (settings.environment === null) return { settings, target: null, warning: null }

  // Without credentials for this AWS account, we can't see which database the last deployment used. Deploying with a
  // database is then unsafe, because it might be a different one that lacks the shop's orders.
  if (settings.database !== null) throw cause

  const risks =
    "Deploying this template would forget the last one's options, and start an EMPTY shop if the instance was ever replaced"
  return { settings, target: null, warning: `infra: ${cause.message}\n${risks}` }
}

/** This is only a warning, because the instance may reach a repository that this computer can't. */
export async function describeFetchProblem(aws: AwsClient, settings: StackSettings): Promise<string | null> {
  const { checkInstanceCanFetch } = await import('./preflight.ts')
  return checkInstanceCanFetch({ aws, settings, instance: null }).then(
    () => null,
    (error: Error) => `warning: the deployment will probably fail: ${error.message}`,
  )
}
