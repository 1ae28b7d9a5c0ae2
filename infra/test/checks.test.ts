import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type * as ec2 from '@aws-sdk/client-ec2'
import t, { type Test } from 'tap'
import { AwsClient, type DeployedInstance } from '../lib/deploy/aws-client.ts'
import { checkCommit, checkLogFormat } from '../lib/deploy/commit-checks.ts'
import { chooseDefaultInstanceType, describeDnsStatus } from '../lib/deploy/deploy.ts'
import { environmentChecks } from '../lib/deploy/preflight.ts'
import { mergePreviousDeployment } from '../lib/deploy/previous-deployment.ts'
import { waitForSnapshot } from '../lib/deploy/snapshots.ts'
import type { StackSettings } from '../lib/settings.ts'

const folder = mkdtempSync(join(tmpdir(), 'bazaar-checks-'))
t.teardown(() => rmSync(folder, { recursive: true }))

const repository = join(folder, 'repository')
const url = `file://${repository}`
mkdirSync(join(repository, 'packages/client/src'), { recursive: true })
execFileSync('git', ['init', '--quiet', repository])

/** Commits a version that reads this format of the log and says so, unless it is null. */
function commitReading(format: number | null): string {
  const line = format === null ? '' : `export const newestFormat = ${format}\n`
  writeFileSync(
    join(repository, 'packages/client/src/log-entry.ts'),
    `/** Entries. */\n${line}export type Entry = {}\n`,
  )

  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']
  const git = (...words: string[]) => execFileSync('git', ['-C', repository, ...author, ...words], { encoding: 'utf8' })
  git('add', '--all')
  git('commit', '--quiet', '--allow-empty', '--message', `format ${format}`)

  return git('rev-parse', 'HEAD').trim()
}

/** Answers on a loopback port until the test ends. */
async function listen(t: Test, answer: RequestListener): Promise<number> {
  const server = createServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  return (server.address() as AddressInfo).port
}

/** EC2 with one answer to each kind of request; gives the requests, too. */
function cloudWith(answers: Record<string, object>): { cloud: AwsClient; requests: object[] } {
  const requests: object[] = []

  const send = async (command: { input: object; constructor: { name: string } }) => {
    requests.push(command.input)
    return answers[command.constructor.name.replace('Command', '')]
  }

  return {
    cloud: Object.assign(new AwsClient({ send } as unknown as ec2.EC2Client, 'us-east-1'), {
      getStackOutputs: async () => ({}),
    }),
    requests,
  }
}

const machine: DeployedInstance = {
  ...{ id: 'i-1', state: 'running', type: 't2.micro', imageId: 'ami-1', zone: 'us-east-1a', launchTime: null },
  ...{ httpUrl: null, url: null, commit: '', volume: null },
}

t.test('a repository that only its owner can read is not taken for a public one', async t => {
  const commit = commitReading(null)
  t.match(await checkCommit({ url, key: null }, commit), `${commit.slice(0, 12)} is in ${url}`)
  const seen: (string | undefined)[] = []
  const port = await listen(t, ({ headers }, response) => {
    seen.push(headers.authorization)
    response.writeHead(401, { 'www-authenticate': 'Basic realm="private"' }).end()
  })
  const home = join(folder, 'home')
  mkdirSync(home)

  const secret = `http://127.0.0.1:${port}`
  const helper = '!f() { echo username=me; echo password=secret; }; f'
  const settings = `[credential]\n  helper = "${helper}"\n[url "${url}"]\n  insteadOf = ${secret}/mine\n`
  writeFileSync(join(home, '.gitconfig'), settings)
  writeFileSync(join(home, '.netrc'), 'machine 127.0.0.1 login me password secret\n')
  writeFileSync(join(home, 'askpass'), '#!/bin/sh\necho secret\n', { mode: 0o755 })
  t.intercept(process, 'env', { value: { ...process.env, HOME: home, GIT_ASKPASS: join(home, 'askpass') } })

  for (const name of ['mine', 'other']) {
    const refused = { message: /cannot be fetched .* without a key; .* needs --repository-key\./ }
    await t.rejects(checkCommit({ url: `${secret}/${name}`, key: null }, commit), refused, name)
  }

  t.ok(seen.length > 0)
  t.same(new Set(seen), new Set([undefined]), 'no key was tried')

  const privateWith = (key: string) => checkCommit({ url: `${secret}/other`, key }, commit)
  await t.rejects(privateWith('token'), { message: /with the key; .*may the key read there/ })
  await t.rejects(privateWith('robot:to:ken'), { message: /with the key/ })

  const shown = new Set(seen.map(header => Buffer.from(header?.split(' ')[1] ?? '', 'base64').toString()))
  t.same(shown, new Set(['', 'x-access-token:token', 'robot:to:ken']))
  await t.rejects(privateWith('-----BEGIN OPENSSH PRIVATE KEY-----'), { message: /deploy key needs an ssh address/ })

  const overSsh = checkCommit({ url: 'git@127.0.0.1:other', key: 'token' }, commit)
  await t.rejects(overSsh, { message: /a token needs an https address/ })
})

t.test('a commit that cannot read the log of the shop is refused', async t => {
  const [old, current, next] = [commitReading(null), commitReading(2), commitReading(3)]

  const check = (commit: string, port: number, running = old) =>
    checkLogFormat({ url, key: null }, commit, {
      ...machine,
      httpUrl: `http://127.0.0.1:${port}`,
      commit: running,
    })

  const shop = (...replicas: object[]) =>
    listen(t, (_request, response) => response.end(JSON.stringify({ data: { replicas, catalogs: [] } })))

  const before = await shop({ name: 'order-1', role: 'leader' })
  t.equal(await check(old, before), '1, which the commit reads')
  const after = await shop({ role: 'leader', format: 2 }, { role: 'follower', format: 1 }, { role: 'down' })
  const refusal = `the shop has a log in format 2, and commit ${old} reads no newer one than 1: choose a newer commit`
  await t.rejects(check(old, after), { message: refusal })
  t.equal(await check(current, after), '2, which the commit reads')
  t.equal(await check(next, after), '2, which the commit reads')

  const silent = await shop({ role: 'down' })
  await t.rejects(check(current, silent, next), {
    message: /does not answer, and its log may have format 3, and commit/,
  })
  t.equal(await check(next, silent, current), '2, which the commit reads')
  t.match(await check(old, silent, 'f'.repeat(40)), /^unknown, /)
})

t.test('a deployment goes on with the orders of the last one, or is refused', async t => {
  const [own, restored] = ['vol-1', 'vol-2'].map(id => ({ id, zone: 'us-east-1a' }))

  /** The settings of a deployment after one with these outputs, where only these machines and volumes are left. */
  const next = (given: Partial<StackSettings>, outputs: object, ...left: string[]) => {
    const cloud = {
      getStackOutputs: async () => ({ InstanceId: 'i-1', DataVolumeId: 'vol-1', ...outputs }),
      findInstance: async (_: string, id: string) => (left.includes(id) ? machine : null),
      listDataVolumes: async (_: string, ids: string[]) =>
        [own, restored].filter(it => ids.includes(it?.id ?? '') && left.includes(it?.id ?? '')),
    }

    const usual = { stackName: 'Bazaar', database: null, dataVolume: null, generation: 1, variables: {} }
    return mergePreviousDeployment({ ...usual, ...given } as StackSettings, cloud as unknown as AwsClient)
  }

  const [database, Database] = ['/shop', '/shop']
  t.match(await next({}, {}, 'i-1', 'vol-1'), { generation: 1, dataVolume: null })
  t.match(await next({}, {}, 'vol-1'), { generation: 2, dataVolume: own }, 'a volume that is left is taken over')
  t.match(await next({}, { Generation: '2', DataVolumeZone: 'us-east-1a' }, 'i-1'), { generation: 2, dataVolume: own })
  t.match(await next({ dataVolume: restored }, {}, 'vol-1', 'vol-2'), { generation: 2, dataVolume: restored })
  await t.rejects(next({}, {}), { message: /^i-1 and vol-1 with the orders are gone: .*restore SNAPSHOT/ })

  const closed = { Database, Orders: 'token', Generation: '2' }
  t.match(await next({ database, dataVolume: own }, closed), {
    generation: 3,
    dataVolume: null,
    variables: { BAZAAR_ORDERS: 'token' },
  })
  t.match(await next({ database, variables: { BAZAAR_ORDERS: 'open' } }, closed), {
    variables: { BAZAAR_ORDERS: 'open' },
  })
  await t.rejects(next({ database }, {}, 'i-1'), { message: /^Bazaar has its orders on its volume: / })

  for (const other of [null, '/other']) {
    await t.rejects(next({ database: other }, closed), { message: /in the database of \/shop: say --database \/shop / })
  }
})

t.test('an account whose free tier lacks the usual type is offered one that is in it', async t => {
  const said: string[] = []
  t.intercept(console, 'log', { value: (line: string) => said.push(line) })
  const usual = { instanceType: 't2.micro' } as StackSettings
  let answer: string | null = null

  const typeWith = (...types: [string, number][]) => {
    const InstanceTypes = types.map(([InstanceType, SizeInMiB]) => ({ InstanceType, MemoryInfo: { SizeInMiB } }))
    return chooseDefaultInstanceType(
      usual,
      cloudWith({ DescribeInstanceTypes: { InstanceTypes } }).cloud,
      async () => answer,
    )
  }

  t.equal(await typeWith(), 't2.micro')
  t.equal(await typeWith(['t3.micro', 1024], ['t2.micro', 1024]), 't2.micro')
  t.same(said, [])
  t.equal(await typeWith(['t3.small', 2048], ['t3.micro', 1024]), 't2.micro', 'a paid plan runs it')
  t.match(said.join('\n'), /free plan refuses\n.* --instance-type t3\.micro$/)

  answer = ''
  t.equal(await typeWith(['t3.micro', 1024]), 't3.micro')
  answer = 'no'
  t.equal(await typeWith(['t3.micro', 1024]), 't2.micro')
})

t.test('what EC2 no longer keeps count of stops nobody', async t => {
  const attribute = (AttributeName: string, value: number) => {
    return { AttributeName, AttributeValues: [{ AttributeValue: String(value) }] }
  }

  const quota = async (ips: number) => {
    const AccountAttributes = [attribute('max-instances', 0), attribute('vpc-max-elastic-ips', 5)]
    const Addresses = Array.from({ length: ips }, () => ({}))
    const { cloud } = cloudWith({ DescribeAccountAttributes: { AccountAttributes }, DescribeAddresses: { Addresses } })
    return environmentChecks.quota?.({ aws: cloud, settings: {} as StackSettings, instance: null })
  }

  t.equal(await quota(4), '4 Elastic IPs so far')
  await t.rejects(quota(5), { message: /^5 Elastic IPs are taken and the account's limit is 5/ })
})

t.test('the console is read up to now where EC2 can do that', async t => {
  const consoleOf = async (Hypervisor: string, state: string) => {
    const Output = Buffer.from('booted').toString('base64')
    const { cloud, requests } = cloudWith({
      DescribeInstanceTypes: { InstanceTypes: [{ Hypervisor }] },
      GetConsoleOutput: { Output },
    })
    const { text, isLatest } = await cloud.getConsoleOutput({ ...machine, state })
    t.equal(text, 'booted')

    return [requests.at(-1), isLatest]
  }

  t.same(await consoleOf('nitro', 'running'), [{ InstanceId: 'i-1', Latest: true }, true])
  t.same(await consoleOf('xen', 'running'), [{ InstanceId: 'i-1' }, false])
  t.same(await consoleOf('nitro', 'stopped'), [{ InstanceId: 'i-1' }, false])
})

t.test('a snapshot is waited for until it is complete, for a limited time', async t => {
  const said: string[] = []
  t.intercept(console, 'log', { value: (line: string) => said.push(line) })

  const wait = (limitMs: number, ...states: [string, string][]) => {
    const send = async () => {
      const [State, Progress] = (states.length > 1 ? states.shift() : states[0]) ?? []
      return { Snapshots: [{ State, Progress, StateMessage: 'the key is gone' }] }
    }

    return waitForSnapshot(new AwsClient({ send } as unknown as ec2.EC2Client, 'us-east-1'), 'snap-1', 1, limitMs)
  }

  await wait(60_000, ['pending', '0%'], ['pending', '0%'], ['pending', '45%'], ['completed', '100%'])
  t.same(said, ['  0% copied', '  45% copied'])
  await t.rejects(wait(60_000, ['pending', '9%'], ['error', '9%']), { message: 'snap-1 failed: the key is gone' })
  await t.rejects(wait(0, ['pending', '9%']), { message: /^snap-1 is not complete after 0 minutes; AWS goes on/ })
})

t.test('a domain that does not lead to the machine yet is told what it needs', async t => {
  const advice = (...addresses: string[]) =>
    describeDnsStatus('shop.example', '192.0.2.7', async () => addresses.map(address => ({ address })))
  t.match(await advice('192.0.2.1', '192.0.2.7'), /^shop\.example leads to 192\.0\.2\.7;/)
  t.match(await advice('192.0.2.1'), /^shop\.example leads to 192\.0\.2\.1: give it an A record with 192\.0\.2\.7/)

  const unknown = describeDnsStatus('shop.example', '192.0.2.7', async () => Promise.reject(new Error('ENOTFOUND')))
  t.match(await unknown, /leads to nowhere: give it/)
})

t.test('the region is found under either of its names', async t => {
  const { AWS_REGION: _, ...rest } = process.env
  const nowhere = { ...rest, AWS_CONFIG_FILE: '/dev/null', AWS_SHARED_CREDENTIALS_FILE: '/dev/null' }

  const regionWith = (names: NodeJS.ProcessEnv, chosen?: string) => {
    const { restore } = t.intercept(process, 'env', { value: { ...nowhere, ...names } })
    return AwsClient.forRegion(chosen)
      .then(({ region }) => region)
      .finally(restore)
  }

  t.equal(await regionWith({ AWS_DEFAULT_REGION: 'eu-west-1' }), 'eu-west-1')
  t.equal(await regionWith({ AWS_DEFAULT_REGION: 'eu-west-1', AWS_REGION: 'eu-west-2' }), 'eu-west-2')
  t.equal(await regionWith({ AWS_DEFAULT_REGION: 'eu-west-1' }, 'eu-west-3'), 'eu-west-3')
  await t.rejects(regionWith({}), { message: /^no region: / })
})
