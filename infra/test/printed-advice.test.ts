/** After a trial, advice that didn't name the trial's stack and region would send its reader to the real shop. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type FakeAccount, zone } from './fake-account.ts'
import { createAccount, deployWith, home, synthesize, toFlags } from './fake-cdk.ts'

const trial = { stack: 'BazaarTrial', region: 'eu-west-1' }
const place = '--region eu-west-1 --stack BazaarTrial'
const expiredLink = { SignInDigest: `${'a'.repeat(64)}@2020-01-01T00:00:00Z` }

/** Returns each `bazaar deploy` command in a text, up to the end of its options. */
const listCommands = (text: string) => text.match(/bazaar deploy(?: [a-z]+)?(?: SNAPSHOT)?(?: --[\w-]+ [\w-]+)*/g)

async function listAdvice(account: FakeAccount, ...args: string[]) {
  await account.run(...args, ...toFlags(trial))
  return listCommands(account.output)
}

t.test('advice about the sign-in link names the stack and the region', async t => {
  const account = await deployWith(trial)
  t.strictSame(await listAdvice(account, 'status'), [`bazaar deploy update ${place}`])
  t.strictSame(await listAdvice(account, 'login'), [`bazaar deploy update ${place}`])

  account.addStack({ outputs: expiredLink })
  t.strictSame(await listAdvice(account, 'status'), [`bazaar deploy login ${place}`])
})

t.test("a deployment's summary benchmarks the shop by its URL, because deploy bench takes no stack", async t => {
  const account = await deployWith(trial, expiredLink)
  t.strictSame(await listAdvice(account), [`bazaar deploy login ${place}`])
  t.match(account.output, '\nlookups      bazaar bench --url http://192.0.2.7 --p 0\n')
})

t.test('advice to create, destroy or restore a stack names it and its region', async t => {
  t.strictSame(await listAdvice(createAccount(), 'logs'), [`bazaar deploy ${place}`])

  const account = await deployWith(trial)
  const destroy = [`bazaar deploy destroy ${place}`]
  t.strictSame(await listAdvice(account, '--data-volume', 'vol-0000000a', '--zone', zone), destroy)
  t.strictSame(await listAdvice(account, '--ami', 'ami-0000000a'), destroy)
  t.strictSame(await listAdvice(account, '--key-pair', 'mine', '--ssh-from', '192.0.2.7/32'), destroy)

  Object.assign(account.responses, { DescribeInstances: {}, DescribeVolumes: {} })
  t.strictSame(await listAdvice(account), [`bazaar deploy restore SNAPSHOT ${place}`])
})

t.test("the CDK's advice names the stack and the region", async t => {
  const account = createAccount()
  account.responses.DescribeInstanceTypes = { InstanceTypes: [{ InstanceType: 't3.micro' }] }
  const { Outputs } = JSON.parse((await synthesize({ context: trial })).template)
  t.strictSame(listCommands(account.output), [`bazaar deploy status ${place}`])
  t.strictSame(listCommands(Outputs.SignInUsage.Value), [`bazaar deploy status ${place}`])
  t.match(account.output, 'run: npx cdk deploy -c region=eu-west-1 -c stack=BazaarTrial -c instanceType=t3.micro\n')

  const running = await deployWith(trial, expiredLink)
  running.output = ''
  await synthesize({ context: trial })
  t.strictSame(listCommands(running.output), [`bazaar deploy status ${place}`, `bazaar deploy login ${place}`])

  // After `npx cdk deploy`, this script gets a file with the stack's outputs as its argument.
  const outputsFile = join(home, 'outputs.json')
  const outputs = { ...expiredLink, SignInUsage: Outputs.SignInUsage.Value }
  writeFileSync(outputsFile, JSON.stringify({ BazaarTrial: outputs }))
  process.argv[2] = outputsFile
  running.output = ''
  await import('../bin/print-sign-in.ts')
  t.strictSame(listCommands(running.output), [`bazaar deploy login ${place}`])
})
