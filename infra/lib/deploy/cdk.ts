import { delimiter, join } from 'node:path'
import { projectRoot, runProgram } from '@bazaar/cli/terminal'
import type { Deployment } from './deployment.ts'
import { DeployError } from './error.ts'

export function runBazaar(...words: string[]): Promise<number> {
  return runProgram(process.execPath, [join(projectRoot, 'packages/cli/dist/main.js'), ...words])
}

export async function runCdk(
  region: string,
  context: Deployment['context'],
  command: readonly string[],
): Promise<void> {
  const infra = join(projectRoot, 'infra')
  const env = {
    ...process.env,
    PATH: [join(projectRoot, 'node_modules/.bin'), process.env.PATH].join(delimiter),
    AWS_REGION: region,
  }
  const settings = Object.entries(context).flatMap(([key, value]) => ['--context', `${key}=${value}`])
  const words = [...command, ...settings, '--no-notices']
  const status = await runProgram(join(infra, 'node_modules/.bin/cdk'), words, { cwd: infra, env })
  if (status !== 0) throw new DeployError(`cdk ${command[0]} ended with status ${status}; the lines above say why`)
}
