import { delimiter, join } from 'node:path'
import { projectRoot, runProgram } from '@bazaar/terminal'
import type { Deployment } from './deployment.ts'
import { DeployError } from './error.ts'

/** How long the shop may take to be ready after CloudFormation finishes. Matches the installer's `ready_timeout`. */
const readyTimeout = '180s'

export function runBazaar(...args: string[]): Promise<number> {
  return runProgram(process.execPath, [join(projectRoot, 'packages/cli/src/main.ts'), ...args])
}

/** Waits for the shop, and prints the result. */
export async function isShopReady(url: string): Promise<boolean> {
  return (await runBazaar('deploy', 'check', '--url', url, '--wait', readyTimeout)) === 0
}

export async function runCdk(
  region: string,
  context: Deployment['context'],
  command: readonly string[],
): Promise<void> {
  const infraDir = join(projectRoot, 'infra')
  const env = {
    ...process.env,
    PATH: [join(projectRoot, 'node_modules/.bin'), process.env.PATH].join(delimiter),
    AWS_REGION: region,
    // Tells the CDK app that `bazaar deploy` checks the instance type and prints the sign-in link itself.
    BAZAAR_DEPLOY: '1',
  }

  const contextArgs = Object.entries(context).flatMap(([key, value]) => ['--context', `${key}=${value}`])
  const args = [...command, ...contextArgs, '--no-notices']
  const status = await runProgram(join(infraDir, 'node_modules/.bin/cdk'), args, { cwd: infraDir, env })
  if (status !== 0) throw new DeployError(`cdk ${command[0]} exited with status ${status}; see the output above`)
}
