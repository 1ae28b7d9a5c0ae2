import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import * as ec2 from '@aws-sdk/client-ec2'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { AwsClient, type DeployedInstance } from '../lib/deploy/aws-client.ts'
import { checkCommit, checkLogFormat, predatesBackups } from '../lib/deploy/commit-checks.ts'
import { chooseDefaultInstanceType, describeDnsStatus } from '../lib/deploy/deploy.ts'
import { checkInstanceTypeForCdk } from '../lib/deploy/instance-types.ts'
import { accessChecks, describeVolumeLoss, environmentChecks } from '../lib/deploy/preflight.ts'
import { mergePreviousDeployment } from '../lib/deploy/previous-deployment.ts'
import { waitForSnapshot } from '../lib/deploy/snapshots.ts'
import type { StackSettings } from '../lib/settings.ts'

const tempDir = createTempDirectory()

const repository = join(tempDir, 'repository')
const url = `file://${repository}`
execFileSync('git', ['init', '--quiet', repository])

/** Commits a release that declares this log format, or none if it is null. */
function commitWithFormat(format: number | null, version = '3.0.0'): string {
  writeFileSync(join(repository, 'package.json'), JSON.stringify({ version, newestLogFormat: format ?? undefined }))

  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']
  const git = (...args: string[]) => execFileSync('git', ['-C', repository, ...author, ...args], { encoding: 'utf8' })
  git('add', '--all')
  git('commit', '--quiet', '--allow-empty', '--message', `format ${format}`)

  return git('rev-parse', 'HEAD').trim()
}

/** Serves requests on a loopback port until the test ends. */
async function listen(t: Test, handler: RequestListener): Promise<number> {
  const server = createServer(handler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  return (server.address() as AddressInfo).port
}

/** Mocks EC2 with one response per command, and records the requests. */
function mockAwsClient(responses: Record<string, object>): { aws: AwsClient; requests: object[] } {
  const requests: object[] = []

  const send = async (command: { input: object; constructor: { name: string } }) => {
    requests.push(command.input)
    return responses[command.constructor.name.replace('Command', '')]
  }

  return {
    aws: Object.assign(new AwsClient(Object.assign(Object.create(ec2.EC2Client.prototype), { send }), 'us-east-1'), {
      getStackOutputs: async () => ({}),
    }),
    requests,
  }
}

const instance: DeployedInstance = {
  ...{ id: 'i-1', state: 'running', type: 't2.micro', imageId: 'ami-1', zone: 'us-east-1a', launchTime: null },
  ...{ httpUrl: null, url: null, commit: '', volume: null },
}

t.test('a commit from before 3.0 is rejected', async t => {
  for (const version of ['1.0.0', '1.12.0', '2.0.0']) {
    const commit = commitWithFormat(10, version)
    await t.rejects(checkCommit({ url, key: null }, commit), {
      message: /^commit \w+ is from a release before 3\.0, /,
    })
  }

  for (const version of ['3.0.0', '4.0.0', '10.1.0']) {
    const commit = commitWithFormat(10, version)
    t.equal(await checkCommit({ url, key: null }, commit), `${commit.slice(0, 12)} is in ${url}`)
  }
})

t.test('a commit whose installer has no backups is recognized', async t => {
  const unreachable = () => Promise.reject(new Error('no repository'))
  t.equal(await predatesBackups(unreachable, '72a666b52'), true)
  t.equal(await predatesBackups(unreachable, 'HEAD'), false)
  t.equal(await predatesBackups(unreachable, 'f'.repeat(40)), false)
})

t.test("a private repository isn't mistaken for a public one because of the user's own credentials", async t => {
  const commit = commitWithFormat(10)
  t.equal(await checkCommit({ url, key: null }, commit), `${commit.slice(0, 12)} is in ${url}`)
  const authorizations: (string | undefined)[] = []
  const port = await listen(t, ({ headers }, response) => {
    authorizations.push(headers.authorization)
    response.writeHead(401, { 'www-authenticate': 'Basic realm="private"' }).end()
  })
  const home = join(tempDir, 'home')
  mkdirSync(home)

  const privateUrl = `http://127.0.0.1:${port}`
  const helper = '!f() { echo username=me; echo password=secret; }; f'
  const settings = `[credential]\n  helper = "${helper}"\n[url "${url}"]\n  insteadOf = ${privateUrl}/mine\n`
  writeFileSync(join(home, '.gitconfig'), settings)
  writeFileSync(join(home, '.netrc'), 'machine 127.0.0.1 login me password secret\n')
  writeFileSync(join(home, 'askpass'), '#!/bin/sh\necho secret\n', { mode: 0o755 })
  t.intercept(process, 'env', { value: { ...process.env, HOME: home, GIT_ASKPASS: join(home, 'askpass') } })

  for (const name of ['mine', 'other']) {
    const expectedError = { message: /can't fetch commit .* without a key\. .* needs --repository-key\./ }
    await t.rejects(checkCommit({ url: `${privateUrl}/${name}`, key: null }, commit), expectedError, name)
  }

  t.ok(authorizations.length > 0)
  t.strictSame(new Set(authorizations), new Set([undefined]), 'no key was tried')

  const checkWithKey = (key: string) => checkCommit({ url: `${privateUrl}/other`, key }, commit)
  await t.rejects(checkWithKey('token'), { message: /with the key\. .*does the key have read access/ })
  await t.rejects(checkWithKey('robot:to:ken'), { message: /with the key/ })

  const credentials = new Set(
    authorizations.map(header => Buffer.from(header?.split(' ')[1] ?? '', 'base64').toString()),
  )
  t.strictSame(credentials, new Set(['', 'x-access-token:token', 'robot:to:ken']))
  await t.rejects(checkWithKey('-----BEGIN OPENSSH PRIVATE KEY-----'), { message: /deploy key needs an SSH address/ })

  const overSsh = checkCommit({ url: 'git@127.0.0.1:other', key: 'token' }, commit)
  await t.rejects(overSsh, { message: /a token needs an HTTPS URL/ })
})

/** Checks `commit` against a shop that runs the commit `running`, and whose replicas report these states. */
async function checkAgainstShop(t: Test, commit: string, running: string, ...replicas: object[]) {
  const port = await listen(t, (_request, response) =>
    response.end(JSON.stringify({ data: { replicas, catalogs: [] } })),
  )
  const deployed = { ...instance, httpUrl: `http://127.0.0.1:${port}`, commit: running }
  return checkLogFormat({ url, key: null }, commit, deployed)
}

t.test("a commit that can't read the shop's order log is rejected", async t => {
  const [current, next] = [commitWithFormat(10), commitWithFormat(11, '5.0.0')]

  const replicas = [{ role: 'leader', format: 11 }, { role: 'follower', format: 10 }, { role: 'down' }]
  await t.rejects(checkAgainstShop(t, current, next, ...replicas), {
    message: `the shop's log has format 11, but commit ${current} only reads formats up to 10: choose a newer commit`,
  })
  t.equal(await checkAgainstShop(t, next, next, ...replicas), '11, which the commit can read')

  const down = { role: 'down' }
  await t.rejects(checkAgainstShop(t, current, next, down), {
    message: /isn't responding, and its log may have format 11, but commit/,
  })
  t.equal(await checkAgainstShop(t, next, current, down), '10, which the commit can read')
  t.match(await checkAgainstShop(t, current, 'f'.repeat(40), down), /^unknown, /)
  t.match(await checkAgainstShop(t, current, commitWithFormat(null, '2.0.0'), down), /^unknown, /)
})

t.test("a shop in a database is warned if the owner's token is only on its volume", async t => {
  t.equal(describeVolumeLoss(false, true), '')
  t.match(describeVolumeLoss(false, false), 'warning: without --admin-token')
  t.match(describeVolumeLoss(true, true), 'continues from the database')
  t.match(describeVolumeLoss(true, false), 'enter the Stripe API key')
})

t.test("a deployment keeps the previous deployment's orders, or is rejected", async t => {
  const [original, restored] = ['vol-1', 'vol-2'].map(id => ({ id, zone: 'us-east-1a' }))

  /** Merges with a previous deployment that had these outputs, when only these instances and volumes still exist. */
  const merge = (overrides: Partial<StackSettings>, outputs: object, ...existingIds: string[]) => {
    const aws = {
      getStackOutputs: async () => ({ Url: 'http://192.0.2.7', InstanceId: 'i-1', DataVolumeId: 'vol-1', ...outputs }),
      findInstance: async (_: string, id: string) => (existingIds.includes(id) ? instance : null),
      getTemplate: async () =>
        'Resources: { Machine: { Type: AWS::EC2::Instance, Properties: { ImageId: ami-1, InstanceType: t2.micro } } }',
      hasImage: async (id: string) => existingIds.includes(id),
      listDataVolumes: async (_: string, ids: string[]) =>
        [original, restored].filter(volume => ids.includes(volume?.id ?? '') && existingIds.includes(volume?.id ?? '')),
    }

    const defaults = { stackName: 'Bazaar', ami: null, database: null, dataVolume: null, generation: 1, variables: {} }
    return mergePreviousDeployment({ ...defaults, ...overrides } as StackSettings, aws as unknown as AwsClient)
  }

  const [database, Database] = ['/shop', '/shop']
  t.hasStrict(await merge({}, {}, 'i-1', 'vol-1'), { generation: 1, dataVolume: null })

  t.equal((await merge({}, {}, 'vol-1', 'ami-1')).ami, 'ami-1')
  t.equal((await merge({}, {}, 'vol-1')).ami, null, 'a withdrawn image gives way to the newest')

  t.hasStrict(await merge({}, {}, 'vol-1'), { generation: 2, dataVolume: original }, 'a remaining volume is reused')
  t.hasStrict(await merge({}, { Generation: '2', DataVolumeZone: 'us-east-1a' }, 'i-1'), {
    generation: 2,
    dataVolume: original,
  })
  t.hasStrict(await merge({ dataVolume: restored }, {}, 'vol-1', 'vol-2'), { generation: 2, dataVolume: restored })
  await t.rejects(merge({}, {}), { message: /^i-1 and its data volume vol-1 are gone: .*restore SNAPSHOT/ })

  const databaseOutputs = { Database, Generation: '2' }
  t.hasStrict(await merge({ database, dataVolume: original }, databaseOutputs), {
    generation: 3,
    dataVolume: null,
  })
  await t.rejects(merge({ database }, {}, 'i-1'), { message: /^Bazaar stores its orders on its volume: / })

  for (const otherDatabase of [null, '/other']) {
    await t.rejects(merge({ database: otherDatabase }, databaseOutputs), {
      message: /in the database named by \/shop: pass --database \/shop /,
    })
  }
})

t.test('an account whose free tier lacks the default instance type is offered a free one', async t => {
  const output: string[] = []
  t.intercept(console, 'log', { value: (line: string) => output.push(line) })
  const defaults = { instanceType: 't2.micro' } as StackSettings
  let answer: string | null = null

  const chooseType = (...types: [string, number][]) => {
    const InstanceTypes = types.map(([InstanceType, SizeInMiB]) => ({ InstanceType, MemoryInfo: { SizeInMiB } }))
    return chooseDefaultInstanceType(
      defaults,
      mockAwsClient({ DescribeInstanceTypes: { InstanceTypes } }).aws,
      async () => answer,
    )
  }

  t.equal(await chooseType(), 't2.micro')
  t.equal(await chooseType(['t3.micro', 1024], ['t2.micro', 1024]), 't2.micro')
  t.strictSame(output, [])
  t.equal(await chooseType(['t3.small', 2048], ['t3.micro', 1024]), 't2.micro', 'a paid plan runs it')
  t.match(output.join('\n'), /free plan rejects\n.* --instance-type t3\.micro$/)

  answer = ''
  t.equal(await chooseType(['t3.micro', 1024]), 't3.micro')
  t.equal(await chooseType(['t8i.micro', 1024], ['t3.micro', 1024]), 't3.micro', "EC2's order doesn't count")
  t.equal(await chooseType(['c7i-flex.large', 4096], ['t8i.micro', 1024]), 't8i.micro')
  answer = 'no'
  t.equal(await chooseType(['t3.micro', 1024]), 't2.micro')
})

t.test("cdk deploy names a type that works if the region or the free plan can't launch the default", async t => {
  const check = (InstanceTypeOfferings: object[], ...freeTypes: string[]) => {
    const { aws } = mockAwsClient({
      DescribeInstanceTypeOfferings: { InstanceTypeOfferings },
      DescribeInstanceTypes: { InstanceTypes: freeTypes.map(InstanceType => ({ InstanceType })) },
    })
    return checkInstanceTypeForCdk(aws, { stackName: 'Bazaar', instanceType: 't2.micro' })
  }

  t.equal(await check([{}], 't3.micro', 't2.micro'), null)
  t.match(
    await check([{}], 't3.micro'),
    /free plan can't launch a t2\.micro.* npx cdk deploy .* -c instanceType=t3\.micro$/,
  )
  await t.rejects(check([]), { message: /does not offer t2\.micro.* npx cdk deploy .* -c instanceType=t3\.micro$/ })
})

t.test('credentials that expire soon are accepted if the SDK can renew them', async t => {
  t.intercept(process, 'env', { value: { ...process.env, AWS_ACCESS_KEY_ID: 'exported' } })
  const check = async (accessKeyId: string) => {
    const { aws } = mockAwsClient({})
    const credentials = async () => ({ accessKeyId, expiration: new Date(Date.now() + 15 * 60_000) })
    Object.assign(aws.client, { config: { credentials } })
    return accessChecks.credentials?.({ aws, settings: {} as StackSettings, instance: null })
  }

  t.match(await check('from-aws-login'), /renewed automatically/)
  await t.rejects(check('exported'), { message: /^the credentials expire in 1\d minutes/ })
})

t.test("the quota check ignores EC2's obsolete instance limit, and the addresses that AWS manages", async t => {
  const attribute = (AttributeName: string, value: number) => {
    return { AttributeName, AttributeValues: [{ AttributeValue: String(value) }] }
  }

  const checkQuota = async (ips: number) => {
    const AccountAttributes = [attribute('max-instances', 0), attribute('vpc-max-elastic-ips', 5)]
    const Addresses = [...Array.from({ length: ips }, () => ({})), { ServiceManaged: 'alb' }, { ServiceManaged: 'nlb' }]
    const { aws } = mockAwsClient({
      DescribeAccountAttributes: { AccountAttributes },
      DescribeAddresses: { Addresses },
    })
    return environmentChecks.quota?.({ aws, settings: {} as StackSettings, instance: null })
  }

  t.equal(await checkQuota(4), '4 Elastic IPs in use')
  await t.rejects(checkQuota(5), { message: /^5 Elastic IPs are in use and the account's limit is 5/ })
})

t.test('live console output is requested where EC2 supports it', async t => {
  const readConsole = async (Hypervisor: string, state: string) => {
    const Output = Buffer.from('booted').toString('base64')
    const { aws, requests } = mockAwsClient({
      DescribeInstanceTypes: { InstanceTypes: [{ Hypervisor }] },
      GetConsoleOutput: { Output },
    })
    const { text, isLatest } = await aws.getConsoleOutput({ ...instance, state })
    t.equal(text, 'booted')

    return [requests.at(-1), isLatest]
  }

  t.strictSame(await readConsole('nitro', 'running'), [{ InstanceId: 'i-1', Latest: true }, true])
  t.strictSame(await readConsole('xen', 'running'), [{ InstanceId: 'i-1' }, false])
  t.strictSame(await readConsole('nitro', 'stopped'), [{ InstanceId: 'i-1' }, false])
})

t.test('waiting for a snapshot ends when it completes, fails or times out', async t => {
  const output: string[] = []
  t.intercept(console, 'log', { value: (line: string) => output.push(line) })

  const wait = (limitMs: number, ...states: [string, string][]) => {
    const send = async () => {
      const [State, Progress] = (states.length > 1 ? states.shift() : states[0]) ?? []
      return { Snapshots: [{ State, Progress, StateMessage: 'the key is gone' }] }
    }

    return waitForSnapshot(
      new AwsClient(Object.assign(Object.create(ec2.EC2Client.prototype), { send }), 'us-east-1'),
      'snap-1',
      1,
      limitMs,
    )
  }

  await wait(60_000, ['pending', '0%'], ['pending', '0%'], ['pending', '45%'], ['completed', '100%'])
  t.strictSame(output, ['  0% copied', '  45% copied'])
  await t.rejects(wait(60_000, ['pending', '9%'], ['error', '9%']), { message: 'snap-1 failed: the key is gone' })
  await t.rejects(wait(0, ['pending', '9%']), { message: /^snap-1 is not complete after 0 minutes; AWS keeps copying/ })
})

t.test("a new snapshot that EC2 can't find yet is waited for, but not forever", async t => {
  const wait = async (errorName, failures) => {
    let requests = 0
    const send = async () => {
      if (++requests <= failures) throw Object.assign(new Error('EC2 refused'), { name: errorName })
      return { Snapshots: [{ State: 'completed' }] }
    }

    const aws = new AwsClient(Object.assign(Object.create(ec2.EC2Client.prototype), { send }), 'us-east-1')
    const outcome = await waitForSnapshot(aws, 'snap-1', 1).catch(error => error.name)
    return [outcome ?? 'completed', requests]
  }

  t.strictSame(await wait('InvalidSnapshot.NotFound', 2), ['completed', 3])
  t.strictSame(await wait('InvalidSnapshot.NotFound', 100), ['InvalidSnapshot.NotFound', 24])
  t.strictSame(await wait('UnauthorizedOperation', 1), ['UnauthorizedOperation', 1])
})

t.test("a domain that doesn't resolve to the instance gets DNS instructions", async t => {
  const describe = (...addresses: string[]) =>
    describeDnsStatus('shop.example', '192.0.2.7', async () => addresses.map(address => ({ address })))
  t.match(await describe('192.0.2.1', '192.0.2.7'), /^shop\.example resolves to 192\.0\.2\.7;/)
  t.match(await describe('192.0.2.1'), /^shop\.example resolves to 192\.0\.2\.1: add an A record for 192\.0\.2\.7/)

  const unknown = describeDnsStatus('shop.example', '192.0.2.7', async () => Promise.reject(new Error('ENOTFOUND')))
  t.match(await unknown, /doesn't resolve: add an A record/)
})

t.test('the region is read from either environment variable', async t => {
  const { AWS_REGION: _, ...rest } = process.env
  const baseEnv = { ...rest, AWS_CONFIG_FILE: '/dev/null', AWS_SHARED_CREDENTIALS_FILE: '/dev/null' }

  const resolveRegion = (env: NodeJS.ProcessEnv, chosen?: string) => {
    const { restore } = t.intercept(process, 'env', { value: { ...baseEnv, ...env } })
    return AwsClient.forRegion(chosen)
      .then(({ region }) => region)
      .finally(restore)
  }

  t.equal(await resolveRegion({ AWS_DEFAULT_REGION: 'eu-west-1' }), 'eu-west-1')
  t.equal(await resolveRegion({ AWS_DEFAULT_REGION: 'eu-west-1', AWS_REGION: 'eu-west-2' }), 'eu-west-2')
  t.equal(await resolveRegion({ AWS_DEFAULT_REGION: 'eu-west-1' }, 'eu-west-3'), 'eu-west-3')
  await t.rejects(resolveRegion({}), { message: /^no region: / })
})
