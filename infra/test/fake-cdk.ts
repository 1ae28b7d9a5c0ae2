/** Runs the CDK app in this process, against a `FakeAccount`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { toFlagName } from '@bazaar/contract'
import { CloudAssembly } from 'aws-cdk-lib/cx-api'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { FakeAccount } from './fake-account.ts'

const { synthesizeApp } = await import('../lib/deploy/cdk-app.ts')
const { readCdkContext } = await import('../lib/context-file.ts')

export const accountId = '123456789012'

export const home = createTempDirectory()
process.env.HOME = home

export function createAccount() {
  const account = new FakeAccount()
  account.responses.DescribeSecurityGroups = { SecurityGroups: [{ OwnerId: accountId }] }
  return account
}

export const toFlags = (context: object) =>
  Object.entries(context).flatMap(([key, value]) => [`--${toFlagName(key)}`, value])

/** Runs the app as the CDK does. Returns the template, the stack's tags, and the errors that block a deployment. */
export async function synthesize({
  isDeploying = true,
  hasCredentials = true,
  context = {},
  userContext = {},
  startedBy = 'npx',
  region = 'us-east-1',
} = {}) {
  // Validation takes most of the time, and template.test.ts covers it.
  process.env.CDK_VALIDATION = 'false'
  process.env.CDK_OUTDIR = createTempDirectory()
  process.env.CDK_CONTEXT_JSON = JSON.stringify({
    ami: 'ami-00000001',
    ...userContext,
    ...readCdkContext(),
    ...context,
  })
  const launcher = startedBy === 'npx' ? { contextKeys: Object.keys(context), isDeploying } : null
  const account = hasCredentials ? accountId : undefined
  const directory = await synthesizeApp({
    account,
    region,
    isStandalone: startedBy !== 'bazaar',
    launcher,
  })

  const [{ messages, templateFile, tags }] = new CloudAssembly(directory).stacks
  const errors = messages.filter(({ level }) => level === 'error').map(({ entry }) => entry.data)
  return { errors: errors.join('\n'), template: readFileSync(join(directory, templateFile), 'utf8'), tags }
}

/** Returns an account with a running shop that was deployed with these settings. */
export async function deployWith(context: object, outputs = {}) {
  const account = createAccount()
  const { template } = await synthesize({ context })
  account.addStack({ outputs })
  account.responses.GetTemplate = { TemplateBody: template }
  account.responses.DescribeKeyPairs = { KeyPairs: [{ KeyName: 'mine' }, { KeyName: 'other' }] }
  account.context = {}
  return account
}
