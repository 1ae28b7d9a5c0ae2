import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { App, Aspects } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { AwsSolutionsChecks, NagSuppressions } from 'cdk-nag'
import t, { type Test } from 'tap'
import { BazaarStack } from '../lib/bazaar-stack.ts'
import { parseDeployOptions } from '../lib/deploy/options.ts'
import { toPublicRepositoryUrl } from '../lib/git-checkout.ts'
import { type ContextKey, parseStackSettings, type StackSettings } from '../lib/settings.ts'
import { repositoryRoot } from './mock-aws.ts'

/** What CloudFormation takes inline, and what EC2 takes as user-data, in bytes. */
const templateBytesMax = 50 * 1024
const userDataBytesMax = 16 * 1024

const folder = mkdtempSync(join(tmpdir(), 'bazaar-synth-'))
t.teardown(() => rmSync(folder, { recursive: true }))

type Context = Partial<Record<ContextKey, string>>

interface Resource {
  Type: string
  Properties: Record<string, unknown>
  DependsOn?: string[]
  DeletionPolicy?: string
  UpdateReplacePolicy?: string
}

interface Template {
  Parameters?: Record<string, { Type: string }>
  Resources: Record<string, Resource>
  Outputs: Record<string, { Value: unknown }>
}

const basis: Context = {
  repository: 'https://example.com/bazaar.git',
  commit: 'a'.repeat(40),
  ami: 'ami-0123456789abcdef0',
}

function settingsOf(context: Context) {
  const registry = 'https://packages.example'
  const repositories = { repository: null, privateRepository: null }
  const nowhere = { account: undefined, region: undefined, ...repositories, commit: null, registry }
  return parseStackSettings(key => ({ ...basis, ...context })[key as ContextKey], nowhere)
}

/** Whatever the CDK itself finds wrong with the template is an error, as in `cdk.json`. */
function newApp(): App {
  const context = { '@aws-cdk/core:validateAgainstDefaultRules': true }
  return new App({ analyticsReporting: false, context, outdir: mkdtempSync(join(folder, 'out-')) })
}

function stackOf(context: Context = {}): BazaarStack {
  return new BazaarStack(newApp(), settingsOf(context))
}

/** The templates made so far, by their settings. Making and validating one takes a third of a second. */
const templates = new Map<string, Template>()

function templateOf(context: Context = {}, found: Partial<StackSettings> = {}): Template {
  const key = JSON.stringify([context, found])
  const template = templates.get(key) ?? synthesise(context, found)
  templates.set(key, template)
  return template
}

function synthesise(context: Context, found: Partial<StackSettings>): Template {
  const app = newApp()
  const { stackName } = new BazaarStack(app, { ...settingsOf(context), ...found })
  return app.synth().getStackByName(stackName).template as Template
}

function only(template: Template, type: string): Resource {
  const found = Object.values(template.Resources).filter(({ Type }) => Type === type)
  assert.equal(found.length, 1, type)
  return found[0] as Resource
}

function idOf(template: Template, type: string): string {
  return Object.keys(template.Resources).find(id => template.Resources[id]?.Type === type) ?? ''
}

/** The user-data as EC2 has it, with `signal` for the address that CloudFormation makes up. */
function userDataOf(template: Template): string {
  const { UserData } = only(template, 'AWS::EC2::Instance').Properties
  const [separator, parts] = (UserData as { 'Fn::Base64': { 'Fn::Join': [string, unknown[]] } })['Fn::Base64'][
    'Fn::Join'
  ]

  return parts.map(part => (typeof part === 'string' ? part : 'signal')).join(separator)
}

t.test('the stack needs no role, no bucket and no bootstrap', async t => {
  const app = newApp()
  const { stackName } = new BazaarStack(app, settingsOf({ instanceProfile: 'LabInstanceProfile' }))
  const artifact = app.synth().getStackByName(stackName)
  const template = artifact.template as Template
  const types = Object.values(template.Resources).map(({ Type }) => Type)
  t.same(
    types.filter(type => type.startsWith('AWS::IAM')),
    [],
  )
  t.same(artifact.assets, [])
  t.equal(artifact.assumeRoleArn, undefined)
  t.equal(template.Parameters, undefined)
  t.ok(Buffer.byteLength(JSON.stringify(template, null, 1)) < templateBytesMax)
  t.same(types.sort(), [
    'AWS::CloudFormation::WaitCondition',
    'AWS::CloudFormation::WaitConditionHandle',
    'AWS::EC2::EIP',
    'AWS::EC2::Instance',
    'AWS::EC2::SecurityGroup',
    'AWS::EC2::Volume',
    'AWS::EC2::VolumeAttachment',
  ])
})

t.test(
  'the machine is a t2.micro that takes session tokens only, with an encrypted disk and an address that stays',
  async t => {
    const template = templateOf()
    t.match(only(template, 'AWS::EC2::Instance').Properties, {
      InstanceType: 't2.micro',
      ImageId: basis.ami,
      CreditSpecification: { CPUCredits: 'standard' },
      MetadataOptions: { HttpEndpoint: 'enabled', HttpTokens: 'required', HttpPutResponseHopLimit: 1 },
      BlockDeviceMappings: [{ Ebs: { VolumeType: 'gp3', Encrypted: true, DeleteOnTermination: true } }],
      KeyName: undefined,
      IamInstanceProfile: undefined,
    })

    const instance = { Ref: idOf(template, 'AWS::EC2::Instance') }
    t.same(only(template, 'AWS::EC2::EIP').Properties.InstanceId, instance)
  },
)

t.test('only types that have CPU credits are told what to do with them', async t => {
  const credits = (instanceType: string) =>
    only(templateOf({ instanceType }), 'AWS::EC2::Instance').Properties.CreditSpecification
  for (const type of ['t2.micro', 't3.small', 't3a.nano']) t.same(credits(type), { CPUCredits: 'standard' }, type)
  for (const type of ['m5.large', 'c7i-flex.large']) t.equal(credits(type), undefined, type)
})

t.test('only the public port is open, and ssh to those it was asked for', async t => {
  const ingress = (context: Context) =>
    only(templateOf(context), 'AWS::EC2::SecurityGroup').Properties.SecurityGroupIngress
  const shop = { IpProtocol: 'tcp', FromPort: 80, ToPort: 80, CidrIp: '0.0.0.0/0', Description: 'The shop' }
  t.same(ingress({}), [shop])
  t.same(ingress({ port: '8080' }), [{ ...shop, FromPort: 8080, ToPort: 8080 }])

  const ssh = { IpProtocol: 'tcp', FromPort: 22, ToPort: 22, CidrIp: '192.0.2.7/32', Description: 'ssh for its owner' }
  const encrypted = { ...shop, FromPort: 443, ToPort: 443, Description: 'The shop, with HTTPS' }
  t.same(ingress({ domain: 'shop.example' }), [shop, encrypted])

  const asked = { keyPair: 'vockey', sshFrom: '192.0.2.7/32' }
  t.same(ingress(asked), [shop, ssh])
  t.equal(only(templateOf(asked), 'AWS::EC2::Instance').Properties.KeyName, 'vockey')
})

t.test('the volume with the orders outlives machine and stack, and can be taken over', async t => {
  const kept = { DeletionPolicy: 'RetainExceptOnCreate', UpdateReplacePolicy: 'Retain' }
  const template = templateOf()
  const instance = idOf(template, 'AWS::EC2::Instance')
  const AvailabilityZone = { 'Fn::GetAtt': [instance, 'AvailabilityZone'] }
  const volume = { ...kept, Properties: { Encrypted: true, VolumeType: 'gp3', AvailabilityZone } }
  t.match(only(template, 'AWS::EC2::Volume'), volume)
  t.match(only(template, 'AWS::EC2::VolumeAttachment'), { ...kept, Properties: { Device: '/dev/sdf' } })

  const other = templateOf({ dataVolume: 'vol-0123456789abcdef0', zone: 'us-east-1b' })
  t.equal(idOf(other, 'AWS::EC2::Volume'), '')
  t.equal(only(other, 'AWS::EC2::VolumeAttachment').Properties.VolumeId, 'vol-0123456789abcdef0')
  t.equal(only(other, 'AWS::EC2::Instance').Properties.AvailabilityZone, 'us-east-1b')
})

t.test('every change of the user-data is waited for anew, on the same machine', async t => {
  const [one, other] = [templateOf(), templateOf({ commit: 'b'.repeat(40) })]
  for (const type of ['AWS::CloudFormation::WaitCondition', 'AWS::CloudFormation::WaitConditionHandle']) {
    t.not(idOf(one, type), idOf(other, type))
    t.equal(idOf(one, type), idOf(templateOf({ instanceProfile: 'Other' }), type), 'and of nothing else')
  }

  for (const type of ['AWS::EC2::Instance', 'AWS::EC2::Volume', 'AWS::EC2::EIP']) {
    t.equal(idOf(one, type), idOf(other, type))
  }

  const { DependsOn = [] } = only(one, 'AWS::CloudFormation::WaitCondition')
  for (const type of ['Instance', 'EIP', 'VolumeAttachment']) {
    t.ok(DependsOn.includes(idOf(one, `AWS::EC2::${type}`)), type)
  }
})

t.test('the user-data fits, runs on every boot, and has the settings in front', async t => {
  const text = userDataOf(templateOf({ cache: 'off', replicas: '5', domain: 'shop.example', rateLimit: '20' }))
  t.ok(Buffer.byteLength(text) < userDataBytesMax, `${Buffer.byteLength(text)} bytes`)
  t.match(text, /^[\n\x20-\x7e]*$/, 'plain ASCII, as its parts declare no encoding')
  t.match(text, /cloud_final_modules:\n- \[scripts-user, always\]/)
  t.match(
    text,
    /#!\/bin\/bash\nreadonly REPOSITORY='https:\/\/example.com\/bazaar.git'\nreadonly REPOSITORY_KEY=''\nreadonly COMMIT='a{40}'\n/,
  )
  t.match(
    text,
    /readonly PORT='8080'\nreadonly DOMAIN='shop.example'\nreadonly CACHE='0'\nreadonly REPLICAS='5'\nreadonly RESTOCK=''\nreadonly DATABASE=''\nreadonly OWNERS_TOKEN=''\nreadonly SIGNAL_URL='signal'\nexport BAZAAR_RATE_LIMIT='20'\n/,
  )
})

t.test('a machine with a database may read its two parameters and nothing else', async t => {
  const context = { database: '/bazaar/database', adminToken: 'token', timeZone: 'Europe/Berlin' }
  const template = templateOf(context)
  const { Policies } = only(template, 'AWS::IAM::Role').Properties
  const Statement = [{ Action: 'ssm:GetParameter', Resource: { length: 2 } }]
  t.match(Policies, { length: 1, 0: { PolicyDocument: { Statement: { ...Statement, length: 1 } } } })
  t.match(JSON.stringify(Policies), /":parameter\/bazaar\/database".*":parameter\/token"/)
  t.same(only(template, 'AWS::EC2::Instance').Properties.IamInstanceProfile, {
    Ref: idOf(template, 'AWS::IAM::InstanceProfile'),
  })
  t.match(userDataOf(template), /DATABASE='\/bazaar\/database'\n.*\nexport BAZAAR_TIME_ZONE='Europe\/Berlin'\n/s)
  t.equal(idOf(templateOf({ ...context, instanceProfile: 'LabInstanceProfile' }), 'AWS::IAM::Role'), '')
})

t.test(
  'the successor of a lost machine changes no resource that refers to the lost one, and keeps the address',
  async t => {
    const context = { database: '/bazaar/database' }
    const [lost, next] = [templateOf(context).Resources, templateOf(context, { generation: 2 }).Resources]
    const common = Object.keys(lost).filter(id => id in next)
    for (const id of common) t.same(next[id], lost[id], id)
    t.same(common.map(id => lost[id]?.Type.split('::')[2]).sort(), ['EIP', 'InstanceProfile', 'Role', 'SecurityGroup'])
  },
)

t.test('without a repository, a deployment is refused, and a template for reading asks for one', async t => {
  const template = templateOf({ repository: '' })
  t.match(template.Parameters, { Repository: { Type: 'String', Default: undefined } })
  t.match(
    JSON.stringify(only(template, 'AWS::EC2::Instance').Properties.UserData),
    `REPOSITORY='",{"Ref":"Repository"}`,
  )

  const environment = { account: '123456789012', region: 'us-east-1' }
  const stack = new BazaarStack(newApp(), { ...settingsOf({ repository: '' }), environment })
  t.equal(Annotations.fromStack(stack).findError('*', Match.stringLikeRegexp('-c repository=')).length, 1)
})

t.test('the outputs tell where it is, how to get in and how to measure it', async t => {
  const value = (context: Context, output: string) => JSON.stringify(templateOf(context).Outputs[output]?.Value)
  const address = idOf(templateOf(), 'AWS::EC2::EIP')
  t.equal(value({}, 'Url'), JSON.stringify({ 'Fn::Join': ['', ['http://', { Ref: address }]] }))
  t.equal(value({ port: '8080' }, 'Url'), JSON.stringify({ 'Fn::Join': ['', ['http://', { Ref: address }, ':8080']] }))
  t.equal(value({ domain: 'shop.example' }, 'Url'), '"https://shop.example"')
  t.match(value({}, 'Benchmark'), /bazaar bench --url .* --p 0"/, 'look-ups alone, which buy nothing')
  t.match(value({}, 'Session'), /none was asked for/)
  t.match(value({ instanceProfile: 'arn:aws:iam::1:instance-profile/Lab' }, 'Session'), /aws ssm start-session/)
  t.match(value({ keyPair: 'vockey', sshFrom: '192.0.2.7/32' }, 'Session'), /ssh -i labsuser.pem ubuntu@/)
  t.match(value({ keyPair: 'mine', sshFrom: '192.0.2.7/32' }, 'Session'), /ssh -i mine.pem ubuntu@/)
})

t.test('a setting that cannot be is refused by name, rule and value', async t => {
  const refused = (context: Context, message: string) => t.throws(() => settingsOf(context), { message })
  refused({ port: '0' }, 'port must not be 0: the machine opens the port that is named')
  refused({ port: '65536' }, 'port must be an integer 0..65535, got "65536"')
  refused({ domain: 'https://shop.example' }, 'domain must be a name such as shop.example, got "https://shop.example"')
  refused(
    { domain: 'shop.example', port: '8080' },
    'port must be 80 with a domain, where certificates are asked for, got 8080',
  )
  refused({ restock: '10' }, 'restock must be off or a time like 500ms, 10s or 2m, at most 24h, got "10"')
  refused({ orders: 'closed' }, 'orders must be open or token, got "closed"')
  refused({ rateLimit: '-1' }, 'rateLimit must be off or an integer 1..1000000, got "-1"')
  refused(
    { timeZone: 'Berlin' },
    'timeZone must be a time zone such as Europe/Berlin, America/New_York or UTC, got "Berlin"',
  )

  const isName =
    'database must be the name of a parameter in SSM Parameter Store, such as /bazaar/database, not its value'
  t.throws(() => settingsOf({ database: 'postgres://shop:secret@db/shop' }), { message: new RegExp(`^${isName}$`) })

  refused({ replicas: '4' }, 'replicas must be an odd integer 1..9, got "4"')
  refused({ commit: 'main' }, 'commit must be a full commit id of 40 hex digits, got "main"')
  const isPublic = 'repository must be a public URL without repositoryKey'
  refused({ repository: "https://x/'; reboot '" }, `${isPublic}, got "https://x/'; reboot '"`)
  refused({ repository: 'git@github.com:shop/bazaar' }, `${isPublic}, got "git@github.com:shop/bazaar"`)

  const needsProfile = 'repositoryKey needs instanceProfile too: without a profile the machine may not read the key'
  refused({ repositoryKey: '/bazaar/key' }, needsProfile)
  refused({ keyPair: 'vockey' }, 'ssh needs both keyPair and sshFrom, got only keyPair')
  refused({ keyPair: 'vockey', sshFrom: '0.0.0.0/0' }, 'sshFrom must be /8 to /32, got 0.0.0.0/0')
  refused({ zone: 'us-east-1a' }, 'a volume to take over needs both dataVolume and zone, got only zone')
  t.throws(() => stackOf({ instanceType: 't4g.micro' }), /instanceType must be x86/)
  t.equal(settingsOf({ instanceProfile: 'arn:aws:iam::1:instance-profile/path/Lab' }).instanceProfile, 'Lab')
})

t.test('the repository is cloned without a key and without a password', async t => {
  t.equal(toPublicRepositoryUrl('git@github.com:shop/bazaar.git'), 'https://github.com/shop/bazaar.git')
  t.equal(toPublicRepositoryUrl('ssh://git@github.com/shop/bazaar.git'), 'https://github.com/shop/bazaar.git')
  t.equal(toPublicRepositoryUrl('https://me:secret@github.com/shop/bazaar'), 'https://github.com/shop/bazaar')
  t.equal(toPublicRepositoryUrl('/srv/bazaar'), null)
})

t.test('a private repository is cloned from its own address, with the name of its key and no password', async t => {
  const asked = { repositoryKey: '/bazaar/key', instanceProfile: 'LabInstanceProfile' }
  for (const repository of [
    'git@github.com:shop/bazaar.git',
    'ssh://git@shop.example:2222/bazaar',
    'https://x/y.git',
  ]) {
    const text = userDataOf(templateOf({ ...asked, repository }))
    t.match(text, `readonly REPOSITORY='${repository}'\nreadonly REPOSITORY_KEY='/bazaar/key'\n`)
  }

  t.throws(() => settingsOf({ ...asked, repository: 'https://me:secret@x/y' }), /without a password/)
})

t.test('words that deploy does not know are refused', async t => {
  t.match(parseDeployOptions(['update', 'v2', '--cache', 'off', '--yes']), {
    ...{ command: 'update', commandArgs: ['v2'], context: { cache: 'off' }, yes: true },
  })
  t.match(parseDeployOptions(['bench', '--clients', '9']), {
    command: 'bench',
    commandArgs: ['--clients', '9'],
    context: {},
  })
  t.throws(() => parseDeployOptions(['statsu']), /no command "deploy statsu": it is one of status, logs/)
  t.throws(() => parseDeployOptions(['--prot', '80']), /Unknown option '--prot'; it takes --stack/)
  t.throws(() => parseDeployOptions(['logs', '--lines', '0']), /--lines must be an integer 1..10000, got "0"/)
})

t.test('the machine counts a signal as late before CloudFormation does', async t => {
  const { Timeout } = only(templateOf(), 'AWS::CloudFormation::WaitCondition').Properties
  const limit = Number(/\bsignal_limit=(\d+)/.exec(userDataOf(templateOf()))?.[1])
  t.ok(limit <= Number(Timeout) - 60, `${limit} s of ${Timeout}`)
})

t.test('cdk-nag finds nothing but what is accepted, with its reason', async t => {
  const stack = stackOf()
  NagSuppressions.addStackSuppressions(stack, [
    { id: 'AwsSolutions-EC23', reason: 'a shop is open to the world, on its one public port' },
    { id: 'AwsSolutions-EC28', reason: 'detailed monitoring costs more than the machine tells by itself' },
    { id: 'AwsSolutions-EC29', reason: 'a machine holds nothing: the orders are on a volume that is retained' },
  ])
  Aspects.of(stack).add(new AwsSolutionsChecks())

  const annotations = Annotations.fromStack(stack)
  const found = [
    ...annotations.findError('*', Match.anyValue()),
    ...annotations.findWarning('*', Match.stringLikeRegexp('AwsSolutions')),
  ]
  t.same(
    found.map(({ id, entry }) => `${id}: ${entry.data}`),
    [],
  )
})

t.test('cdk synth works with no network and no credentials, and cfn-lint and shellcheck agree with it', async t => {
  const env = {
    ...process.env,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  }

  const synth = [
    'node_modules/.bin/cdk',
    'synth',
    '--quiet',
    '--output',
    folder,
    '-c',
    `repository=${basis.repository}`,
  ]

  const offline = spawnSync('unshare', ['--net', 'true']).status === 0 ? ['unshare', '--net', '--'] : []
  const [program = '', ...words] = [...offline, ...synth]
  const { status, stderr } = spawnSync(program, words, { cwd: join(repositoryRoot, 'infra'), env, encoding: 'utf8' })
  t.equal(status, 0, stderr)

  const file = join(folder, 'Bazaar.template.json')
  const template = JSON.parse(readFileSync(file, 'utf8')) as Template
  t.same(Object.values(template.Parameters ?? {}), [
    { Type: 'AWS::EC2::Image::Id', Description: 'Ubuntu 24.04 for amd64; looked up when there are credentials' },
  ])

  lint(t, 'cfn-lint', [file])
  const script = join(folder, 'user-data.sh')
  const [, shell = ''] = /\n(#!\/bin\/bash\n[\s\S]*?)\n--\+AWS/.exec(userDataOf(template)) ?? []
  writeFileSync(script, shell)
  lint(t, 'bash', ['-n', script])
  lint(t, 'shellcheck', [script])
})

function lint(t: Test, program: string, words: string[]): void {
  const { error, status, stdout, stderr } = spawnSync(program, words, { encoding: 'utf8' })
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') t.pass(program, { skip: 'not installed' })
  else t.equal(status, 0, `${program}: ${stdout}${stderr}`)
}
