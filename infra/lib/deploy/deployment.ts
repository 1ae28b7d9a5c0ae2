import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { CommandLineError } from '@bazaar/cli/terminal'
import { readGitCheckout, resolveCommit } from '../git-checkout.ts'
import { type ContextKey, contextKeyDescriptions, parseStackSettings, type StackSettings } from '../settings.ts'
import { AwsClient, type DeployedInstance } from './aws-client.ts'
import { DeployError } from './error.ts'
import type { DeployOptions } from './options.ts'

export interface Deployment {
  aws: AwsClient
  settings: StackSettings
  /** The settings that the person has chosen, in this command or an earlier one. The CDK gets them as its context. */
  context: Partial<Record<ContextKey, string>>
}

/** A placeholder commit id for use outside a git checkout, so that commands that need no commit, like `status`, still work. */
const noCommit = '0'.repeat(40)

export async function loadDeployment({
  context: given,
  command,
  commandArgs: [word],
}: DeployOptions): Promise<Deployment> {
  const name = command === 'update' ? (word ?? given.commit) : given.commit
  const commit = name === undefined ? {} : { commit: resolveCommit(name) ?? name }
  const saved = Object.entries(readAll()).filter(([key]) => Object.hasOwn(contextKeyDescriptions, key))
  const context: Deployment['context'] = { ...Object.fromEntries(saved), ...given, ...commit }

  return { settings: checked(context), aws: await AwsClient.forRegion(context.region), context }
}

function checked(context: Deployment['context']): StackSettings {
  const checkout = readGitCheckout()
  const surroundings = { ...checkout, account: undefined, region: context.region, commit: checkout.commit ?? noCommit }
  try {
    return parseStackSettings(key => context[key as ContextKey], surroundings)
  } catch (error) {
    throw new CommandLineError((error as Error).message)
  }
}

export async function requireInstance({ aws, settings: { stackName } }: Deployment): Promise<DeployedInstance> {
  const machine = await aws.findInstance(stackName)
  if (machine === null) {
    throw new DeployError(`there is no machine of ${stackName} in ${aws.region}: bazaar deploy makes one`)
  }

  return machine
}

/** The CDK's context file. Our settings are saved in it too, so that `cdk deploy` and `cdk diff` use them. */
const file = fileURLToPath(new URL('../../cdk.context.json', import.meta.url))

export const volumeKeyPattern = /^(dataVolume|zone)$/

/** Matches the key of the cached Ubuntu image id. We clear that cache for a new machine, because old images get withdrawn. */
export const cachedImageKeyPattern = /^ami:/

/** Saves the settings (but not the commit) so that later commands reuse them. Deletes the keys that match `forgotten`. */
export function saveCdkContext({ commit: _, ...kept }: Deployment['context'], ...forgotten: RegExp[]): void {
  const all = Object.entries({ ...readAll(), ...kept }).filter(([key]) => !forgotten.some(keys => keys.test(key)))
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(all), null, 2)}\n`)
}

function readAll(): Record<string, unknown> {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>) : {}
}
