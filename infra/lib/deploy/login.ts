import { formatSignInDigest, parseSignInDigest, type SignInDigest } from '@bazaar/contract'
import type { promptUser } from '@bazaar/terminal'
import {
  generateSignInCode,
  getSignInResourceName,
  readSignInCode,
  saveSignInCode,
  toSignInDigest,
} from '../sign-in.ts'
import { describeHiddenLink, isInCi, printSignInLink } from '../sign-in-messages.ts'
import { type Deployment, formatDeployCommand, getStackPlace, requireInstance } from './deployment.ts'
import { DeployError } from './error.ts'

/**
 * Replaces the instance's sign-in link. It edits the deployed template instead of synthesizing one, so the commit and
 * the settings stay as they are, whatever this checkout has.
 */
export async function createSignInLink(deployment: Deployment, prompt: typeof promptUser): Promise<number> {
  const { aws, settings } = deployment
  const { stackName } = settings
  if (isInCi()) throw new DeployError(`${describeHiddenLink(getStackPlace(deployment))}, or unset the variable CI`)

  const instance = await requireInstance(deployment)
  const previous = parseSignInDigest((await aws.getStackOutputs(stackName)).SignInDigest)
  if (previous === null) {
    const command = formatDeployCommand(deployment, 'update')
    throw new DeployError(`${stackName} is from a release without sign-in links: run ${command} to get one`)
  }

  console.log(`a new link restarts ${instance.id}, so the shop will be offline for a few minutes`)
  if (/^n/i.test((await prompt('Continue? (Y/n) ')) ?? '')) {
    console.log('nothing was changed')
    return 1
  }

  if (instance.state === 'stopped') {
    console.log(`${instance.id} is stopped; starting it`)
    await aws.startInstance(instance.id)
  }

  // If the file lacks `saved:region`, the old code's target may be the only record of the saved options' region.
  // That holds only if the code was deployed, because `cdk synth` saves a code for whichever region it runs in.
  const oldCode = readSignInCode(stackName)
  const target = oldCode?.wasDeployed ? oldCode.target : undefined

  // The code is saved first, so that `bazaar deploy status` can print the link if this command is interrupted.
  const code = { ...generateSignInCode(Date.now()), target, wasDeployed: true }
  const template = replaceSignInDigest(await aws.getTemplate(stackName), previous, toSignInDigest(code))
  saveSignInCode(stackName, code)

  console.log('updating the stack; this finishes when the shop is ready')
  await aws.updateStack(stackName, template)

  printSignInLink('sign in  ', getStackPlace(deployment), await aws.getStackOutputs(stackName))
  return 0
}

/** Returns the template that the stack would have had with the `next` link. */
export function replaceSignInDigest(template: string, previous: SignInDigest, next: SignInDigest): string {
  return template
    .replaceAll(formatSignInDigest(previous), formatSignInDigest(next))
    .replaceAll(getSignInResourceName(previous), getSignInResourceName(next))
}
