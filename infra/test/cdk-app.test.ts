import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CloudAssembly } from 'aws-cdk-lib/cx-api'
import t from 'tap'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { FakeAccount } from './fake-account.ts'

const { synthesizeApp } = await import('../lib/deploy/cdk-app.ts')
const accountId = '123456789012'

function createAccount() {
  const account = new FakeAccount()
  account.responses.DescribeSecurityGroups = { SecurityGroups: [{ OwnerId: accountId }] }
  return account
}

/** Runs the app as `npx cdk` does. Returns the template, and the errors that keep the CDK from deploying it. */
async function synthesize({ isDeploying = true, hasCredentials = true, context = {} } = {}) {
  process.env.CDK_OUTDIR = createTempDirectory()
  process.env.CDK_CONTEXT_JSON = JSON.stringify({ ami: 'ami-00000001', ...context })
  const launcher = { contextKeys: Object.keys(context), isDeploying }
  const account = hasCredentials ? accountId : undefined
  const directory = await synthesizeApp({ account, region: 'us-east-1', isStandalone: true, launcher })

  const [{ messages, templateFile }] = new CloudAssembly(directory).stacks
  const errors = messages.filter(({ level }) => level === 'error').map(({ entry }) => entry.data)
  return { errors: errors.join('\n'), template: readFileSync(join(directory, templateFile), 'utf8') }
}

t.test("cdk deploy stops and names the cause whenever it can't read the last deployment", async t => {
  for (const [name, response, cause] of [
    ['DescribeStacks', { Stacks: [{ StackStatus: 'UPDATE_ROLLBACK_IN_PROGRESS' }] }, /UPDATE_ROLLBACK_IN_PROGRESS/],
    ['DescribeSecurityGroups', new Error('throttled'), /throttled/],
    ['DescribeSecurityGroups', { SecurityGroups: [{ OwnerId: '1' }] }, /credentials are for account 1/],
    ['GetTemplate', new Error('denied'), /denied/],
  ]) {
    const account = createAccount()
    account.addStack()
    account.responses[name] = response
    t.match((await synthesize()).errors, cause)
  }

  t.match((await synthesize({ hasCredentials: false })).errors, /no working AWS credentials/)
  t.equal((await synthesize({ hasCredentials: false, isDeploying: false })).errors, '')
})

t.test("a first deployment goes ahead with a warning if the instance type can't be checked", async t => {
  for (const name of ['DescribeInstanceTypes', 'DescribeInstanceTypeOfferings']) {
    const account = createAccount()
    account.responses[name] = new Error('not authorized')
    t.equal((await synthesize()).errors, '', name)
    t.match(account.output, /warning: can't check .* t2\.micro .*not authorized.* -c instanceType=t3\.micro/)
  }

  const account = createAccount()
  account.responses.DescribeInstanceTypes = new Error('not authorized')
  t.equal(await account.run(), 0, account.output)
  t.match(account.output, /free tier: can't check .*not authorized/)

  account.responses.DescribeInstanceTypeOfferings = { InstanceTypeOfferings: [] }
  t.match((await synthesize()).errors, /does not offer t2\.micro/, 'the other check still counts')
})

t.test("cdk deploy warns if the instance can't fetch the commit", async t => {
  const account = createAccount()
  account.responses.checkCommit = new Error("can't fetch commit")
  t.equal((await synthesize()).errors, '')
  t.match(account.output, /warning: .* can't fetch commit/)
})

t.test("a deployment warns if the remembered repository isn't origin, until it is cleared", async t => {
  const account = createAccount()
  const { template } = await synthesize({ context: { repository: 'https://git.example/upstream' } })
  account.addStack()
  account.responses.GetTemplate = { TemplateBody: template }

  const warning = /fetches from https:..git.example.upstream.* origin is https:..git.example.shop/
  t.match((await synthesize({ context: { repository: '' } })).template, 'git.example/shop')
  t.notMatch(account.output, warning)
  await synthesize()
  t.match(account.output, warning)
  await account.run('update')
  t.match(account.output, warning)
})
