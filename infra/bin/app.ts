import { existsSync } from 'node:fs'
import type { StackSettings } from '../lib/settings.ts'

// The entry point that the AWS CDK runs. Only this file reads the CDK's context values.
try {
  if (!existsSync(new URL('../node_modules/aws-cdk-lib', import.meta.url))) {
    throw new Error('the tools for AWS are not installed: run ./bin/bazaar install --aws in the folder above')
  }

  const { Annotations, App } = await import('aws-cdk-lib')
  const { BazaarStack } = await import('../lib/bazaar-stack.ts')
  const { readGitCheckout } = await import('../lib/git-checkout.ts')
  const { parseStackSettings } = await import('../lib/settings.ts')
  const app = new App()
  const { CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: region } = process.env
  const given = parseStackSettings(key => app.node.tryGetContext(key), { account, region, ...readGitCheckout() })
  const found = await withLastDeployment(given).catch((error: Error) => error)

  // The error is attached to the stack instead of thrown, so that it blocks `cdk deploy` but not `cdk destroy`.
  if (found instanceof Error) Annotations.of(new BazaarStack(app, given)).addError(found.message)
  else new BazaarStack(app, found)

  // Prints the template's location when this program is run directly. `cdk` sets CDK_OUTDIR, and prints the template itself.
  if (process.env.CDK_OUTDIR === undefined) console.log(`the template is in ${app.synth().directory}`)
} catch (error) {
  console.error(`infra: ${(error as Error).message}`)
  process.exit(1)
}

async function withLastDeployment(settings: StackSettings): Promise<StackSettings> {
  if (settings.environment === null) return settings

  const { AwsClient } = await import('../lib/deploy/aws-client.ts')
  const { mergePreviousDeployment } = await import('../lib/deploy/previous-deployment.ts')
  const { account, region } = settings.environment
  const cloud = await AwsClient.forRegion(region)
  if ((await cloud.getAccountId().catch(() => null)) === account) return mergePreviousDeployment(settings, cloud)

  // Without credentials for this AWS account, we cannot see which database the last deployment used.
  // So refuse to deploy with a database: it might be a different one, which lacks the shop's orders.
  const blind = `cannot look at the machines of the account ${account}: instead of --profile, set AWS_PROFILE`
  if (settings.database !== null) throw new Error(blind)

  console.error(`infra: ${blind}. If this shop's machine was ever replaced, this deployment would open an EMPTY shop`)
  return settings
}
