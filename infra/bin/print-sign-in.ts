// Prints the sign-in link after `npx cdk deploy`. The argument is the file that the CDK wrote the stack's outputs to.
import { readFileSync } from 'node:fs'
import type { StackOutputs } from '../lib/settings.ts'
import { markSignInCodeDeployed } from '../lib/sign-in.ts'
import { printSignInLink } from '../lib/sign-in-messages.ts'

const outputsByStack: Record<string, StackOutputs> = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8'))

for (const [stackName, outputs] of Object.entries(outputsByStack)) {
  markSignInCodeDeployed(stackName)

  // The outputs file doesn't list the stack's region, so it's read from the command in `SignInUsage`.
  const region = /--region (\S+)/.exec(outputs.SignInUsage ?? '')?.[1]
  printSignInLink('sign in  ', { stackName, region }, outputs)
}
