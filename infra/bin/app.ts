import { existsSync } from 'node:fs'

// The entry point that the AWS CDK runs. It loads the app only once it knows that the app's imports are installed.
try {
  if (!existsSync(new URL('../node_modules/aws-cdk-lib', import.meta.url))) {
    throw new Error('the AWS tools are not installed: run ./bin/bazaar install --aws in the repository root')
  }

  const { synthesizeApp } = await import('../lib/deploy/cdk-app.ts')
  const { CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: region, BAZAAR_DEPLOY, BAZAAR_CDK_LAUNCHER } = process.env
  const launcher = JSON.parse(BAZAAR_CDK_LAUNCHER ?? 'null')
  const directory = await synthesizeApp({ account, region, isStandalone: BAZAAR_DEPLOY === undefined, launcher })

  // `cdk` sets CDK_OUTDIR and prints the template itself. When this program is run directly, print its location.
  if (process.env.CDK_OUTDIR === undefined) console.log(`the template is in ${directory}`)
} catch (error) {
  console.error(`infra: ${(error as Error).message}`)
  process.exit(1)
}
