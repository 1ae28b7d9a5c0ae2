import { existsSync } from 'node:fs'
import type { StackSettings } from '../lib/settings.ts'

// The entry point that the AWS CDK runs. Only this file reads the CDK's context values.
try {
  if (!existsSync(new URL('../node_modules/aws-cdk-lib', import.meta.url))) {
    throw new Error('the AWS tools are not installed: run ./bin/bazaar install --aws in the repository root')
  }

  const { Annotations, App } = await import('aws-cdk-lib')
  const { BazaarStack } = await import('../lib/bazaar-stack.ts')
  const { readGitCheckout } = await import('../lib/git-checkout.ts')
  const { parseStackSettings } = await import('../lib/settings.ts')

  const app = new App()
  const { CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: region } = process.env
  const requested = parseStackSettings(key => app.node.tryGetContext(key), { account, region, ...readGitCheckout() })
  const merged = await applyPreviousDeployment(requested).catch((error: Error) => error)

  // The error is attached to the stack instead of thrown, so that it blocks `cdk deploy` but not `cdk destroy`.
  if (merged instanceof Error) Annotations.of(new BazaarStack(app, requested)).addError(merged.message)
  else new BazaarStack(app, merged)

  // `cdk` sets CDK_OUTDIR and prints the template itself. When this program is run directly, print its location.
  if (process.env.CDK_OUTDIR === undefined) console.log(`the template is in ${app.synth().directory}`)
} catch (error) {
  console.error(`infra: ${(error as Error).message}`)
  process.exit(1)
}

async function applyPreviousDeployment(settings: StackSettings): Promise<StackSettings> {
  if (settings.environment === null) return settings

  const { AwsClient } = await import('../lib/deploy/aws-client.ts')
  const { mergePreviousDeployment } = await import('../lib/deploy/previous-deployment.ts')
  const { account, region } = settings.environment
  const aws = await AwsClient.forRegion(region)
  const credentialsAccount = await aws.getAccountId().catch(() => null)
  if (credentialsAccount === account) return mergePreviousDeployment(settings, aws)

  // Without credentials for this AWS account, we can't see which database the last deployment used. Deploying with a
  // database is then unsafe, because it might be a different one that lacks the shop's orders.
  const problem = `can't list the instances in account ${account}: set AWS_PROFILE instead of using --profile`
  if (settings.database !== null) throw new Error(problem)

  console.error(
    `infra: ${problem}. If this shop's instance was ever replaced, this deployment would start an EMPTY shop`,
  )
  return settings
}
