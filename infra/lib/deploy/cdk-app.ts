import { writeFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import type { ContextKey } from '@bazaar/cli/deploy'
import { parseSignInDigest } from '@bazaar/contract'
import { Annotations, App } from 'aws-cdk-lib'
import { BazaarStack } from '../bazaar-stack.ts'
import { readCdkContext } from '../context-file.ts'
import { readGitCheckout } from '../git-checkout.ts'
import { applyNewStackDefaults, parseStackLocation, parseStackSettings, type StackSettings } from '../settings.ts'
import {
  getSignInContextKey,
  parseSignInCode,
  planSignIn,
  readSignInCode,
  type SignInTarget,
  saveSignInCode,
} from '../sign-in.ts'
import { describeSignInPlan } from '../sign-in-messages.ts'
import type { AwsClient } from './aws-client.ts'
import type { Choices } from './deployed-choices.ts'

interface AppOptions {
  /** The account and region of the AWS credentials, if there are any. */
  account: string | undefined
  region: string | undefined
  /** False under `bazaar deploy`, which checks the instance type and prints the sign-in link itself. */
  isStandalone: boolean
  /** Null unless `npx cdk` has started the CDK. */
  launcher: Launcher | null
}

/** What bin/cdk.js tells the app. */
interface Launcher {
  /** The context keys on the command line. */
  contextKeys: string[]
  /** A file whose text is printed if the deployment fails. */
  adviceFile?: string
}

/** The settings after a look at the stack's last deployment. `target` is null if that couldn't be seen. */
interface ResolvedStack {
  settings: StackSettings
  target: SignInTarget | null
  warning: string | null
}

/** Writes the stack's template, and returns its directory. Only this function reads the CDK's context values. */
export async function synthesizeApp({ account, region, isStandalone, launcher }: AppOptions): Promise<string> {
  const app = new App()
  const readContext = (key: string): unknown => app.node.tryGetContext(key)
  const { stackName, environment } = parseStackLocation(readContext, { account, region })
  const aws = environment && (await connectToAccount(environment))
  const deployed = aws ? await fetchChoices(aws, stackName).catch((error: Error) => error) : {}

  const context = deployed instanceof Error ? readContext : keepChoices(readContext, deployed, launcher)
  const requested = parseStackSettings(context, { account, region, ...readGitCheckout() })
  const resolved =
    deployed instanceof Error
      ? deployed
      : await resolveStack(requested, aws, isStandalone).catch((error: Error) => error)

  // The error is attached to the stack instead of thrown, so that it blocks `cdk deploy` but not `cdk destroy`.
  if (resolved instanceof Error) {
    Annotations.of(new BazaarStack(app, requested)).addError(resolved.message)
    return app.synth().directory
  }

  const { settings, target, warning } = resolved
  const saved = parseSignInCode(readContext(getSignInContextKey(stackName))) ?? readSignInCode(stackName)
  const plan = planSignIn(saved, target, Date.now())
  new BazaarStack(app, { ...settings, signIn: plan.signIn })

  // If the image has to be looked up, `cdk` does that, overwrites its context file, and runs this app again.
  const { directory, manifest } = app.synth()
  if (manifest.missing?.length) return directory

  if (plan.saved !== null && !isDeepStrictEqual(plan.saved, saved)) saveSignInCode(stackName, plan.saved)
  if (isStandalone) console.error(`\n${describeSignInPlan(plan, settings).join('\n')}\n`)
  if (warning !== null) {
    console.error(`${warning}\n`)
    if (launcher?.adviceFile !== undefined) writeFileSync(launcher.adviceFile, warning)
  }

  return directory
}

/** Returns null if this process has no credentials for the account. The AWS SDK is slow to load, so it loads late. */
async function connectToAccount({ account, region }: { account: string; region: string }): Promise<AwsClient | null> {
  const { AwsClient } = await import('./aws-client.ts')
  const aws = await AwsClient.forRegion(region)
  return (await aws.getAccountId().catch(() => null)) === account ? aws : null
}

async function fetchChoices(aws: AwsClient, stackName: string): Promise<Choices> {
  const { fetchDeployedChoices } = await import('./deployed-choices.ts')
  return fetchDeployedChoices(aws, stackName)
}

/** A deployed choice fills in for a missing value, and overrides the context file, which may be out of date. */
function keepChoices(readContext: (key: string) => unknown, deployed: Choices, launcher: Launcher | null) {
  const saved = readCdkContext()
  return (key: string): unknown => {
    const value = readContext(key)
    const isOnlySaved = launcher !== null && !launcher.contextKeys.includes(key) && value === saved[key]
    return value === undefined || isOnlySaved ? (deployed[key as ContextKey] ?? value) : value
  }
}

async function resolveStack(
  requested: StackSettings,
  aws: AwsClient | null,
  checksType: boolean,
): Promise<ResolvedStack> {
  const { stackName, environment } = requested
  if (environment !== null && aws !== null) {
    const { mergePreviousDeployment } = await import('./previous-deployment.ts')
    const { checkInstanceTypeForCdk } = await import('./instance-types.ts')
    const settings = await mergePreviousDeployment(requested, aws)
    const previous = parseSignInDigest((await aws.getStackOutputs(stackName)).SignInDigest)
    const hasInstance = (await aws.findInstance(stackName)) !== null
    const warning = checksType && !hasInstance ? await checkInstanceTypeForCdk(aws, settings.instanceType) : null
    return {
      settings,
      target: { name: `${environment.account}/${environment.region}`, previous, hasInstance },
      warning,
    }
  }

  const unseen = { settings: applyNewStackDefaults(requested), target: null, warning: null }
  if (environment === null) return unseen

  // Without credentials for this AWS account, we can't see which database the last deployment used. Deploying with a
  // database is then unsafe, because it might be a different one that lacks the shop's orders.
  const problem = `can't list the instances in account ${environment.account}: set AWS_PROFILE instead of using --profile`
  if (requested.database !== null) throw new Error(problem)

  const risks =
    "This deployment would forget the last one's options, and start an EMPTY shop if the instance was ever replaced"
  return { ...unseen, warning: `infra: ${problem}. ${risks}` }
}
