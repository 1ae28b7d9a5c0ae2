import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type FakeAccount, snapshotId, volumeId, zone } from './fake-account.ts'
import { accountId, createAccount, deployWith, home, synthesize, toFlags } from './fake-cdk.ts'

const { readChoices, readImageId } = await import('../lib/deploy/deployed-choices.ts')
const { readSignInCode } = await import('../lib/sign-in.ts')
const otherVolume = { dataVolume: 'vol-0000000a', zone: 'us-east-1e' }

/** Makes the stack's instance a terminated one. Its volume and `otherVolume` remain. */
function terminateInstance(account: FakeAccount): void {
  const volumes = [
    { VolumeId: volumeId, AvailabilityZone: zone, State: 'available' },
    { VolumeId: otherVolume.dataVolume, AvailabilityZone: otherVolume.zone, State: 'available' },
  ]
  account.responses.DescribeInstances = {}
  account.responses.DescribeVolumes = () => {
    const request = JSON.stringify(account.requests.DescribeVolumes)
    return { Volumes: volumes.filter(({ VolumeId }) => request.includes(VolumeId)) }
  }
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

  createAccount()
  t.match((await synthesize({ hasCredentials: false })).errors, /^the CDK found no working AWS credentials: run aws /)
  t.equal((await synthesize({ hasCredentials: false, isDeploying: false })).errors, '')
})

t.test('cdk deploy says why the CDK found no credentials', async t => {
  const expired = Object.assign(new Error('Token is expired'), { name: 'CredentialsProviderError' })
  createAccount().responses.DescribeSecurityGroups = expired
  t.match(
    (await synthesize({ hasCredentials: false })).errors,
    /^no credentials \(Token is expired\): .* aws sso login$/,
  )
})

t.test('cdk deploy explains a denial as bazaar deploy does, whichever request is denied', async t => {
  const reason = 'A policy forbids arn:aws:sts::123456789012:assumed-role/Role/me to do this'
  const denial = Object.assign(new Error(reason), { name: 'UnauthorizedOperation', $metadata: { httpStatusCode: 403 } })
  const explanation =
    `AWS denied a request in us-east-1 (UnauthorizedOperation: ${reason}): check the permissions of your user or ` +
    'role; in a Learner Lab: use a region that it allows, or start the lab and copy its new credentials'

  for (const name of ['DescribeSecurityGroups', 'DescribeStacks', 'DescribeInstances']) {
    createAccount().responses[name] = denial
    t.equal((await synthesize()).errors, explanation, name)
  }

  createAccount().responses.DescribeSecurityGroups = new Error(reason)
  const uncut = `can't read the last deployment in account ${accountId} (Error: ${reason}).`
  t.equal((await synthesize()).errors, uncut, "the CDK would take a final parenthesis for a rule's name")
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

t.test("cdk deploy names a missing default VPC, and goes ahead if it can't look", async t => {
  const problem = 'us-east-1 has no default VPC: create one with aws ec2 create-default-vpc --region us-east-1'
  const account = createAccount()
  account.responses.DescribeVpcs = new Error('not authorized')
  t.equal((await synthesize()).errors, '')

  account.responses.DescribeVpcs = { Vpcs: [] }
  t.equal((await synthesize()).errors, problem)
  t.equal((await synthesize({ isDeploying: false })).errors, '')

  account.responses.DescribeSecurityGroups = { SecurityGroups: [] }
  t.equal((await synthesize()).errors, problem, 'in a region without any VPC')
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

t.test("a deployment warns if the instance gets the user's own npm registry without being told to", async t => {
  const registry = 'https://npm.company.example'
  const warning =
    `warning: the instance will install packages from ${registry}, as your npm configuration says. If that needs ` +
    'your network or a token, pass --registry https://registry.npmjs.org (cdk: -c registry=https://registry.npmjs.org)'
  const account = createAccount()
  const listWarnings = async (context = {}) => {
    account.context = {}
    t.equal(await account.run(...toFlags(context)), 0)
    account.context = {}
    await synthesize({ context })
    return account.output.split('\n').filter(line => line.includes('registry'))
  }

  t.strictSame(await listWarnings(), [], "npm's own registry")
  account.registry = registry
  t.strictSame(await listWarnings(), [warning, warning], 'once from bazaar deploy, and once from cdk deploy')
  t.strictSame(await listWarnings({ registry }), [], 'a chosen registry')

  const { template } = await synthesize()
  account.addStack()
  account.responses.GetTemplate = { TemplateBody: template }
  t.strictSame(await listWarnings(), [], 'the registry of the last deployment')
  t.strictSame(await listWarnings({ registry: '' }), [warning, warning], 'a cleared registry')
})

t.test('a running shop refuses another volume, also after a rollback', async t => {
  for (const outputs of [{}, { DataVolumeZone: zone }, { DataVolumeZone: zone, Generation: '2' }]) {
    const account = createAccount()
    account.addStack({ outputs })
    account.responses.DescribeStacks.Stacks[0].StackStatus = 'UPDATE_ROLLBACK_COMPLETE'
    const refusal = /i-1 keeps its data volume vol-00000001: .* vol-0000000a instead, run bazaar deploy destroy/
    t.match((await synthesize({ context: otherVolume })).errors, refusal)

    t.equal(await account.run('--data-volume', otherVolume.dataVolume, '--zone', otherVolume.zone), 1)
    t.match(account.output, refusal)
    t.strictSame([account.changes, account.context], [[], {}])
  }
})

t.test("naming the instance's own volume doesn't replace the instance", async t => {
  createAccount().addStack()
  const { errors, template } = await synthesize({ context: { dataVolume: volumeId, zone } })
  t.equal(errors, '')
  t.notMatch(template, zone)
  t.match(template, '"AWS::EC2::Volume"')
})

t.test('a saved volume is ignored while the stack exists, even without its instance', async t => {
  for (const [outputs, isTerminated, corrected] of [
    [{}, false, { dataVolume: '', zone: '' }],
    [{ DataVolumeZone: zone }, false, { dataVolume: volumeId, zone }],
    [{}, true, { dataVolume: '', zone: '' }],
  ] as const) {
    const account = createAccount()
    account.addStack({ outputs })
    account.context = { ...otherVolume }
    if (isTerminated) terminateInstance(account)

    for (const startedBy of ['npx', 'global cdk']) {
      const { errors, template } = await synthesize({ startedBy })
      t.equal(errors, '', startedBy)
      t.notMatch(template, otherVolume.dataVolume, startedBy)
    }

    t.equal(await account.run(), 0, account.output)
    t.match(account.output, `orders: on ${volumeId}`)
    t.hasStrict(account.context, corrected)
  }
})

t.test("a stack from a release without the zone's output keeps its reused volume", async t => {
  const account = createAccount()
  const { template } = await synthesize({ context: { dataVolume: volumeId, zone } })
  account.addStack()
  account.responses.GetTemplate = { TemplateBody: template }
  t.match((await synthesize()).template, volumeId)
})

t.test('a new stack gets the saved volume', async t => {
  const account = createAccount()
  account.context = { ...otherVolume }
  for (const startedBy of ['npx', 'global cdk']) t.match((await synthesize({ startedBy })).template, 'vol-0000000a')

  t.equal(await account.run(), 0)
  t.match(account.requests.cdk, 'dataVolume=vol-0000000a')
})

t.test('a terminated instance is replaced on a named or restored volume, if that exists', async t => {
  const account = createAccount()
  account.addStack()
  terminateInstance(account)
  t.match((await synthesize({ context: otherVolume })).template, otherVolume.dataVolume)
  const mistyped = { dataVolume: 'vol-0000000b', zone }
  t.match((await synthesize({ context: mistyped })).errors, /has no usable volume vol-0000000b/)

  account.responses.CreateVolume = { VolumeId: otherVolume.dataVolume }
  t.equal(await account.run('restore', snapshotId), 0, account.output)
  t.match((await synthesize({ startedBy: 'bazaar' })).template, otherVolume.dataVolume)

  for (const name of ['DescribeVolumes', 'DescribeInstances']) {
    account.responses[name] = new Error(`${name} was throttled`)
    t.equal((await synthesize({ context: otherVolume })).errors, `${name} was throttled`)
  }
})

t.test('a global cdk takes a named volume whose zone is also the saved one', async t => {
  const account = createAccount()
  account.addStack()
  terminateInstance(account)
  account.context = { dataVolume: 'vol-0000000b', zone: otherVolume.zone }

  t.match((await synthesize({ startedBy: 'global cdk', context: otherVolume })).template, otherVolume.dataVolume)
})

t.test('clearing the volume option keeps a reused volume', async t => {
  const account = createAccount()
  const { template } = await synthesize({ context: { dataVolume: volumeId, zone } })
  account.addStack()
  account.responses.GetTemplate = { TemplateBody: template }

  t.match((await synthesize({ context: { dataVolume: '' } })).template, volumeId)
  t.equal(await account.run('--data-volume', ''), 0, account.output)
})

t.test('the instance type is checked in the zone of the instance or its volume', async t => {
  const account = createAccount()
  account.responses.DescribeInstanceTypeOfferings = () => {
    const [, location] = account.requests.DescribeInstanceTypeOfferings.Filters
    return { InstanceTypeOfferings: location?.Name === 'location' && location.Values[0] === zone ? [] : [{}] }
  }
  const assertRefused = async (situation: string) => {
    const refusal = /us-east-1a does not offer t3\.large.*t2\.micro$/m
    t.match((await synthesize({ context: { instanceType: 't3.large' } })).errors, refusal, situation)
    t.equal(await account.run('--instance-type', 't3.large'), 1, situation)
    t.match(account.output, refusal, situation)
  }

  t.equal((await synthesize()).errors, '', 'EC2 chooses the zone for a new volume')
  account.context = { dataVolume: volumeId, zone }
  await assertRefused('a reused volume')

  account.context = {}
  account.addStack()
  await assertRefused('an existing instance')
  terminateInstance(account)
  await assertRefused("a terminated instance's volume")
})

const ssh = { keyPair: 'mine', sshFrom: '192.0.2.7/32' }
const noSsh = { keyPair: '', sshFrom: '' }

for (const [deployed, context, change] of [
  [noSsh, ssh, 'key pair from none to mine'],
  [ssh, { keyPair: 'other' }, 'key pair from mine to other'],
  [ssh, noSsh, 'key pair from mine to none'],
  [{}, { ami: 'ami-00000002' }, 'image from ami-00000001 to ami-00000002'],
  [{ replicas: '3' }, { replicas: '5' }, 'number of replicas from 3 to 5'],
  [{ replicas: '5' }, { replicas: '' }, 'number of replicas from 5 to 3'],
] as const) {
  t.test(`changing the ${change} is rejected if it's passed, and ignored if it's only saved`, async t => {
    const account = await deployWith(deployed)
    const rejection = `can't change its ${change}: omit`
    for (const startedBy of ['npx', 'global cdk']) t.match((await synthesize({ startedBy, context })).errors, rejection)

    t.equal(await account.run(...toFlags(context)), 1)
    t.match(account.output, rejection)
    t.strictSame([account.changes, account.context], [[], {}])

    account.context = { ...context }
    for (const startedBy of ['npx', 'global cdk', 'bazaar']) {
      if (startedBy === 'bazaar') t.equal(await account.run(), 0, account.output)

      const { errors, template } = await synthesize({ startedBy })
      t.equal(errors, '', startedBy)
      t.hasStrict(readChoices(template), deployed, startedBy)
      t.equal(readImageId(template), 'ami-00000001', startedBy)
    }
  })
}

t.test('a running shop accepts its own key pair, image and replicas, and new addresses for SSH', async t => {
  const account = await deployWith({ ...ssh, replicas: '5' })
  const context = { keyPair: 'mine', sshFrom: '192.0.2.8/32', ami: 'ami-00000001', replicas: '5' }

  const { errors, template } = await synthesize({ context })
  t.equal(errors, '')
  t.equal(readChoices(template).sshFrom, '192.0.2.8/32')
  t.equal(await account.run(...toFlags(context)), 0, account.output)
})

t.test('a running shop without a key pair can get a shell, and keeps it until it is cleared', async t => {
  const { sshFrom } = ssh
  const account = await deployWith({})
  t.equal(await account.run('--ssh-from', sshFrom), 0, account.output)
  t.match(account.output, `  key pair: none, so SSH uses EC2 Instance Connect, from ${sshFrom}\n`)

  const { errors, template } = await synthesize({ startedBy: 'bazaar' })
  t.equal(errors, '')
  t.hasStrict(readChoices(template), { sshFrom, keyPair: '' })

  account.responses.GetTemplate = { TemplateBody: template }
  account.context = {}
  t.equal(readChoices((await synthesize()).template).sshFrom, sshFrom)
  t.equal(readChoices((await synthesize({ context: { sshFrom: '' } })).template).sshFrom, '')
})

t.test('a replacement instance may have another key pair and image, but its volume keeps its replicas', async t => {
  terminateInstance(await deployWith({}))

  const { errors, template } = await synthesize({ context: { ...ssh, ami: 'ami-00000002' } })
  t.strictSame([errors, readChoices(template).keyPair, readImageId(template)], ['', 'mine', 'ami-00000002'])
  t.match((await synthesize({ context: { replicas: '5' } })).errors, 'number of replicas from 3 to 5')
  t.equal((await synthesize({ context: { replicas: '5', ...otherVolume } })).errors, '')
})

t.test('a shop in a database can change its number of replicas', async t => {
  await deployWith({ database: '/shop' }, { Database: '/shop' })

  const { errors, template } = await synthesize({ context: { replicas: '5' } })
  t.strictSame([errors, readChoices(template).replicas], ['', '5'])
})

t.test("the feature flags in cdk.json change neither the template nor the stack's tags", async t => {
  createAccount()
  const flags = JSON.parse(readFileSync(new URL('../cdk.json', import.meta.url), 'utf8')).context

  for (const context of [{}, { adminToken: '/shop/admin-token', database: '/shop/database' }]) {
    const withFlags = await synthesize({ context: { ...flags, ...context } })
    t.hasStrict(withFlags, { errors: '', tags: { Name: 'Bazaar', 'bazaar:stack': 'Bazaar' } })
    t.strictSame(withFlags, await synthesize({ context }))
  }
})

t.test('only a deployment prints the sign-in code', async t => {
  for (const context of [{}, { domain: 'shop.example' }]) {
    const account = createAccount()
    for (const hasCredentials of [false, true]) await synthesize({ isDeploying: false, hasCredentials, context })
    const code = readSignInCode('Bazaar')?.code ?? ''
    t.equal(account.output.includes(code), false)

    await synthesize({ context })
    t.equal(account.output.includes(code), true)
  }
})

t.test('in CI, no command prints the sign-in code, and each names deploy login', async t => {
  const advice = 'run bazaar deploy login --region us-east-1 --stack Bazaar on your own computer'

  for (const context of [{}, { domain: 'shop.localhost' }]) {
    const account = createAccount()
    process.env.CI = 'true'
    const { Outputs } = JSON.parse((await synthesize({ context })).template)
    const code = readSignInCode('Bazaar')?.code ?? ''
    t.strictSame([account.output.includes(code), account.output.includes(advice)], [false, true], 'cdk deploy')

    account.addStack({ outputs: { SignInDigest: Outputs.SignInDigest.Value } })
    for (const command of ['update', 'status', 'login']) {
      await account.run(command)
      t.strictSame([account.output.includes(code), account.output.includes(advice)], [false, true], command)
    }
    t.strictSame(account.changes, [], "login doesn't restart the instance for a link that it can't print")

    process.env.CI = 'false'
    await account.run('status')
    t.match(account.output, code)
  }
})

t.test('a domain that is added later closes ordering, unless orders was ever passed', async t => {
  const domain = 'shop.localhost'
  for (const [first, second, expected] of [
    [{}, { domain }, 'token'],
    [{}, { domain, orders: 'open' }, 'open'],
    [{ orders: 'open' }, { domain }, 'open'],
    [{ orders: 'samples' }, { domain }, 'samples'],
    [{ orders: 'open' }, { domain, orders: '' }, 'token'],
    [{ domain }, { domain: '' }, 'token'],
  ] as const) {
    await deployWith(first)
    t.equal(readChoices((await synthesize({ context: second })).template).orders, expected)
  }
})

t.test('an update closes a stack that got its domain later under 1.12', async t => {
  const account = await deployWith({})
  const { TemplateBody } = account.responses.GetTemplate
  account.responses.GetTemplate = { TemplateBody: TemplateBody.replace("DOMAIN=''", "DOMAIN='shop.localhost'") }

  t.hasStrict(readChoices((await synthesize()).template), { domain: 'shop.localhost', orders: 'token' })
})

t.test('clearing orders tells the shop, which would otherwise remember being open', async t => {
  await deployWith({ orders: 'open' }, { Orders: 'open' })
  t.match((await synthesize({ context: { orders: '' } })).template, "export BAZAAR_ORDERS='samples'")
})

t.test('a misspelled key on the command line stops every command, and the error names the right one', async t => {
  createAccount()
  for (const [typo, key] of [
    ['order', 'orders'],
    ['instance-type', 'instanceType'],
    ['INSTANCE_TYPES', 'instanceType'],
    ['AMI', 'ami'],
    ['domian', 'domain'],
    ['prt', 'port'],
    ['Stock', 'stock'],
    ['stck', 'stack or stock'],
  ]) {
    const error = await synthesize({ isDeploying: false, context: { [typo]: 'x' } }).catch(error => error)
    t.equal(error.message, `unknown context key ${typo}; did you mean ${key}?`)
  }
})

t.test("the CDK's and the user's own keys pass", async t => {
  createAccount()
  const context = { stage: 'x', api: 'x', costCenter: 'x', 'instance:type': 'x', stack: 'Bazaar', stock: '5' }
  t.equal((await synthesize({ context })).errors, '')
})

t.test('a saved misspelled key blocks a deployment, but leaves a stack for cdk destroy', async t => {
  createAccount().context = { order: 'token' }
  for (const startedBy of ['npx', 'global', 'bazaar']) {
    const { errors } = await synthesize({ startedBy })
    t.match(errors, /^unknown context key order; did you mean orders\?\n.*cdk\.context\.json/, startedBy)
  }
})

t.test('with a global cdk, a misspelled key stops cdk destroy unless a file has it', async t => {
  const account = createAccount()
  const options = { startedBy: 'global', context: { stak: 'Test' } }
  const message = 'unknown context key stak; did you mean stack?'

  t.equal((await synthesize(options).catch(error => error)).message, message)

  account.context = options.context
  t.equal((await synthesize(options)).errors.split('\n')[0], message, 'a saved key leaves a stack to destroy')
})

t.test("another project's key in ~/.cdk.json gets only a warning", async t => {
  const account = createAccount()
  const userContext = { regions: ['eu-west-1'] }
  const settingsFile = join(home, '.cdk.json')
  t.teardown(() => rmSync(settingsFile))
  writeFileSync(settingsFile, JSON.stringify({ context: userContext }))

  for (const startedBy of ['npx', 'global', 'bazaar']) {
    t.equal((await synthesize({ startedBy, userContext })).errors, '', startedBy)
  }
  t.match(account.output, 'warning: ~/.cdk.json: unknown context key regions; did you mean region?')

  await t.rejects(synthesize({ userContext, context: userContext }), /unknown context key regions/, 'command line')
  account.context = userContext
  t.match((await synthesize({ userContext })).errors, /^unknown context key regions/, "the project's own file")
})

t.test('a settings file may start with a byte order mark, which the CDK accepts', async t => {
  createAccount()
  const settingsFile = join(home, '.cdk.json')
  t.teardown(() => rmSync(settingsFile))
  writeFileSync(settingsFile, '\uFEFF{}')
  t.equal((await synthesize({ startedBy: 'global' })).errors, '')
})
