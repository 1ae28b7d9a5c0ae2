import { isDeepStrictEqual } from 'node:util'
import { parseSignInDigest } from '@bazaar/contract'
import { Annotations, App } from 'aws-cdk-lib'
import { BazaarStack } from './bazaar-stack.ts'
import { readGitCheckout } from './git-checkout.ts'
import { parseStackSettings, type StackSettings } from './settings.ts'
import {
  getSignInContextKey,
  parseSignInCode,
  planSignIn,
  readSignInCode,
  type SignInTarget,
  saveSignInCode,
} from './sign-in.ts'
import { describeSignInPlan } from './sign-in-messages.ts'

interface AppOptions {
  /** The account and region of the AWS credentials, if there are any. */
  account: string | undefined
  region: string | undefined
  printsSignIn: boolean
}

/** The settings after a look at the stack's last deployment. `target` is null if that couldn't be seen. */
interface ResolvedStack {
  settings: StackSettings
  target: SignInTarget | null
}

/** Writes the stack's template, and returns its directory. Only this function reads the CDK's context values. */
export async function synthesizeApp({ account, region, printsSignIn }: AppOptions): Promise<string> {
  const app = new App()
  const requested = parseStackSettings(key => app.node.tryGetContext(key), { account, region, ...readGitCheckout() })
  const resolved = await applyPreviousDeployment(requested).catch((error: Error) => error)

  // The error is attached to the stack instead of thrown, so that it blocks `cdk deploy` but not `cdk destroy`.
  if (resolved instanceof Error) {
    Annotations.of(new BazaarStack(app, requested)).addError(resolved.message)
    return app.synth().directory
  }

  const { settings, target } = resolved
  const { stackName } = settings
  const saved = parseSignInCode(app.node.tryGetContext(getSignInContextKey(stackName))) ?? readSignInCode(stackName)
  const plan = planSignIn(saved, target, Date.now())
  new BazaarStack(app, { ...settings, signIn: plan.signIn })

  // If the image has to be looked up, `cdk` does that, overwrites its context file, and runs this app again.
  const { directory, manifest } = app.synth()
  if (manifest.missing?.length) return directory

  if (plan.saved !== null && !isDeepStrictEqual(plan.saved, saved)) saveSignInCode(stackName, plan.saved)
  if (printsSignIn) console.error(`\n${describeSignInPlan(plan, settings).join('\n')}\n`)
  return directory
}

async function applyPreviousDeployment(requested: StackSettings): Promise<ResolvedStack> {
  if (requested.environment === null) return { settings: requested, target: null }

  const { AwsClient } = await import('./deploy/aws-client.ts')
  const { mergePreviousDeployment } = await import('./deploy/previous-deployment.ts')
  const { account, region } = requested.environment
  const aws = await AwsClient.forRegion(region)
  const credentialsAccount = await aws.getAccountId().catch(() => null)

  if (credentialsAccount === account) {
    const settings = await mergePreviousDeployment(requested, aws)
    const previous = parseSignInDigest((await aws.getStackOutputs(settings.stackName)).SignInDigest)
    const hasInstance = (await aws.findInstance(settings.stackName)) !== null
    return { settings, target: { name: `${account}/${region}`, previous, hasInstance } }
  }

  // Without credentials for this AWS account, we can't see which database the last deployment used. Deploying with a
  // database is then unsafe, because it might be a different one that lacks the shop's orders.
  const problem = `can't list the instances in account ${account}: set AWS_PROFILE instead of using --profile`
  if (requested.database !== null) throw new Error(problem)

  console.error(
    `infra: ${problem}. If this shop's instance was ever replaced, this deployment would start an EMPTY shop`,
  )
  return { settings: requested, target: null }
}
