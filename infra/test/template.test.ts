import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { type ContextKey, contextKeyDescriptions, parseDeployOptions } from '@bazaar/cli/deploy'
import { App, Validations } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { AwsSolutionsChecks } from 'cdk-nag'
import t from 'tap'
import { assertShape } from '../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { BazaarStack } from '../lib/bazaar-stack.ts'
import { readChoices } from '../lib/deploy/deployed-choices.ts'
import { replaceSignInDigest } from '../lib/deploy/login.ts'
import { toPublicRepositoryUrl } from '../lib/git-checkout.ts'
import { parseStackSettings, type StackSettings } from '../lib/settings.ts'
import { generateSignInCode, toSignInDigest } from '../lib/sign-in.ts'
import { renderUserData } from '../lib/user-data.ts'
import { everyChoice } from './choices.ts'

/** The size limits for an inline CloudFormation template and for EC2 user data. */
const maxTemplateBytes = 50 * 1024
const maxUserDataBytes = 16 * 1024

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

const baseContext: Context = {
  repository: 'https://example.com/bazaar.git',
  commit: 'a'.repeat(40),
  ami: 'ami-0123456789abcdef0',
}

function buildSettings(context: Context) {
  const registry = 'https://packages.example'
  const repositories = { repository: null, privateRepository: null }
  const defaults = { account: undefined, region: undefined, ...repositories, commit: null, registry }
  return parseStackSettings(key => ({ ...baseContext, ...context })[key as ContextKey], defaults)
}

/** Creates an app that treats the CDK's validation findings as errors, as `cdk.json` does. */
function createApp(): App {
  const context = { '@aws-cdk/core:validateAgainstDefaultRules': true }
  return new App({ analyticsReporting: false, context, outdir: createTempDirectory() })
}

function createStack(context: Context = {}): BazaarStack {
  return new BazaarStack(createApp(), buildSettings(context))
}

/** Templates are cached by their settings, because synthesizing and validating one takes a third of a second. */
const templateCache = new Map<string, Template>()

function getTemplate(context: Context = {}, overrides: Partial<StackSettings> = {}): Template {
  const key = JSON.stringify([context, overrides])
  const template = templateCache.get(key) ?? synthesize(context, overrides)
  templateCache.set(key, template)
  return template
}

function synthesize(context: Context, overrides: Partial<StackSettings>): Template {
  const app = createApp()
  const { stackName } = new BazaarStack(app, { ...buildSettings(context), ...overrides })
  return app.synth().getStackByName(stackName).template as Template
}

const createSignInDigest = () => toSignInDigest(generateSignInCode(Date.now()))

function getOnlyResource(template: Template, type: string): Resource {
  const resources = Object.values(template.Resources).filter(({ Type }) => Type === type)
  assert.equal(resources.length, 1, type)
  return resources[0] as Resource
}

function getLogicalId(template: Template, type: string): string {
  return Object.keys(template.Resources).find(id => template.Resources[id]?.Type === type) ?? ''
}

/** Returns the user data as EC2 gets it, with `signal` in place of the URL that CloudFormation generates. */
function getUserData(template: Template): string {
  const { UserData } = getOnlyResource(template, 'AWS::EC2::Instance').Properties
  const [separator, parts] = (UserData as { 'Fn::Base64': { 'Fn::Join': [string, unknown[]] } })['Fn::Base64'][
    'Fn::Join'
  ]

  return parts.map(part => (typeof part === 'string' ? part : 'signal')).join(separator)
}

t.test('the stack needs no role, no bucket and no bootstrap', async t => {
  const app = createApp()
  const { stackName } = new BazaarStack(app, buildSettings({ instanceProfile: 'LabInstanceProfile' }))
  const artifact = app.synth().getStackByName(stackName)
  const template = artifact.template as Template
  const types = Object.values(template.Resources).map(({ Type }) => Type)
  t.strictSame(
    types.filter(type => type.startsWith('AWS::IAM')),
    [],
  )
  t.strictSame(artifact.assets, [])
  t.equal(artifact.assumeRoleArn, undefined)
  t.equal(template.Parameters, undefined)
  t.ok(Buffer.byteLength(JSON.stringify(template, null, 1)) < maxTemplateBytes)
  t.strictSame(types.sort(), [
    'AWS::CloudFormation::WaitCondition',
    'AWS::CloudFormation::WaitConditionHandle',
    'AWS::EC2::EIP',
    'AWS::EC2::Instance',
    'AWS::EC2::SecurityGroup',
    'AWS::EC2::Volume',
    'AWS::EC2::VolumeAttachment',
  ])
})

t.test('the instance is a t2.micro that requires IMDSv2, with an encrypted disk and a fixed IP address', async t => {
  const template = getTemplate()
  t.hasStrict(getOnlyResource(template, 'AWS::EC2::Instance').Properties, {
    InstanceType: 't2.micro',
    ImageId: baseContext.ami,
    CreditSpecification: { CPUCredits: 'standard' },
    MetadataOptions: { HttpEndpoint: 'enabled', HttpTokens: 'required', HttpPutResponseHopLimit: 1 },
    BlockDeviceMappings: [{ Ebs: { VolumeType: 'gp3', Encrypted: true, DeleteOnTermination: true } }],
    KeyName: undefined,
    IamInstanceProfile: undefined,
  })

  const instance = { Ref: getLogicalId(template, 'AWS::EC2::Instance') }
  t.strictSame(getOnlyResource(template, 'AWS::EC2::EIP').Properties.InstanceId, instance)
})

t.test('only burstable instance types get a credit specification', async t => {
  const credits = (instanceType: string) =>
    getOnlyResource(getTemplate({ instanceType }), 'AWS::EC2::Instance').Properties.CreditSpecification
  for (const type of ['t2.micro', 't3.small', 't3a.nano', 't8i.micro']) {
    t.strictSame(credits(type), { CPUCredits: 'standard' }, type)
  }
  for (const type of ['m5.large', 'c7i-flex.large', 't1.micro', 'trn1.2xlarge']) t.equal(credits(type), undefined, type)
})

t.test("an instance type that is newer than the CDK's validator is accepted", async t => {
  const instance = getOnlyResource(getTemplate({ instanceType: 't19z.micro' }), 'AWS::EC2::Instance')
  t.hasStrict(instance.Properties, { InstanceType: 't19z.micro', CreditSpecification: { CPUCredits: 'standard' } })
})

t.test('only the public ports are open, plus SSH for the configured addresses', async t => {
  const ingress = (context: Context) =>
    getOnlyResource(getTemplate(context), 'AWS::EC2::SecurityGroup').Properties.SecurityGroupIngress
  const shop = { IpProtocol: 'tcp', FromPort: 80, ToPort: 80, CidrIp: '0.0.0.0/0', Description: 'The shop' }
  t.strictSame(ingress({}), [shop])
  t.strictSame(ingress({ port: '8080' }), [{ ...shop, FromPort: 8080, ToPort: 8080 }])

  const ssh = { IpProtocol: 'tcp', FromPort: 22, ToPort: 22, CidrIp: '192.0.2.7/32', Description: 'SSH for the owner' }
  const encrypted = { ...shop, FromPort: 443, ToPort: 443, Description: 'The shop, with HTTPS' }
  t.strictSame(ingress({ domain: 'shop.example' }), [shop, encrypted])

  const context = { keyPair: 'vockey', sshFrom: '192.0.2.7/32' }
  t.strictSame(ingress(context), [shop, ssh])
  t.equal(getOnlyResource(getTemplate(context), 'AWS::EC2::Instance').Properties.KeyName, 'vockey')
})

t.test('sshFrom alone opens SSH for EC2 Instance Connect, and changes only the security group', async t => {
  const sshFrom = '192.0.2.7/32'
  const template = getTemplate({ sshFrom })
  const listOtherResources = ({ Resources }: Template) =>
    Object.entries(Resources).filter(([, { Type }]) => Type !== 'AWS::EC2::SecurityGroup')
  t.strictSame(listOtherResources(template), listOtherResources(getTemplate()))

  const rules = getOnlyResource(template, 'AWS::EC2::SecurityGroup').Properties.SecurityGroupIngress
  const expectedRules = [
    { FromPort: 80, ToPort: 80, CidrIp: '0.0.0.0/0' },
    { FromPort: 22, ToPort: 22, CidrIp: sshFrom },
  ]
  assertShape(t, rules, expectedRules)

  const instance = { Ref: getLogicalId(template, 'AWS::EC2::Instance') }
  const command = ['aws ec2-instance-connect ssh --region ', { Ref: 'AWS::Region' }, ' --instance-id ', instance]
  t.strictSame(template.Outputs.Session?.Value, { 'Fn::Join': ['', [...command, ' --os-user ubuntu']] })

  t.hasStrict(readChoices(JSON.stringify(template)), { sshFrom, keyPair: '' })
  t.equal(readChoices(JSON.stringify(getTemplate({ port: '22' }))).sshFrom, '', "the shop's own rule isn't SSH")
})

t.test('the data volume outlives the instance and the stack, and can be reused', async t => {
  const retained = { DeletionPolicy: 'RetainExceptOnCreate', UpdateReplacePolicy: 'Retain' }
  const template = getTemplate()
  const instance = getLogicalId(template, 'AWS::EC2::Instance')
  const AvailabilityZone = { 'Fn::GetAtt': [instance, 'AvailabilityZone'] }
  const volume = { ...retained, Properties: { Encrypted: true, VolumeType: 'gp3', AvailabilityZone } }
  t.hasStrict(getOnlyResource(template, 'AWS::EC2::Volume'), volume)
  t.hasStrict(getOnlyResource(template, 'AWS::EC2::VolumeAttachment'), {
    ...retained,
    Properties: { Device: '/dev/sdf' },
  })

  const reusing = getTemplate({ dataVolume: 'vol-0123456789abcdef0', zone: 'us-east-1b' })
  t.equal(getLogicalId(reusing, 'AWS::EC2::Volume'), '')
  t.equal(getOnlyResource(reusing, 'AWS::EC2::VolumeAttachment').Properties.VolumeId, 'vol-0123456789abcdef0')
  t.equal(getOnlyResource(reusing, 'AWS::EC2::Instance').Properties.AvailabilityZone, 'us-east-1b')
})

t.test('a new commit or instance type creates a new wait condition, but keeps the instance', async t => {
  const [original, updated] = [getTemplate(), getTemplate({ commit: 'b'.repeat(40) })]
  for (const type of ['AWS::CloudFormation::WaitCondition', 'AWS::CloudFormation::WaitConditionHandle']) {
    t.not(getLogicalId(original, type), getLogicalId(updated, type))
    t.not(getLogicalId(original, type), getLogicalId(getTemplate({ instanceType: 't3.small' }), type))
    t.equal(
      getLogicalId(original, type),
      getLogicalId(getTemplate({ instanceProfile: 'Other' }), type),
      "other changes don't",
    )
  }

  for (const type of ['AWS::EC2::Instance', 'AWS::EC2::Volume', 'AWS::EC2::EIP']) {
    t.equal(getLogicalId(original, type), getLogicalId(updated, type))
  }

  const { DependsOn = [] } = getOnlyResource(original, 'AWS::CloudFormation::WaitCondition')
  for (const type of ['Instance', 'EIP', 'VolumeAttachment']) {
    t.ok(DependsOn.includes(getLogicalId(original, `AWS::EC2::${type}`)), type)
  }
})

t.test('`deploy login` makes the template that the next deployment makes, and waits for the instance', async t => {
  const [previous, next] = [createSignInDigest(), createSignInDigest()]
  const [original, updated] = [getTemplate({}, { signIn: previous }), getTemplate({}, { signIn: next })]
  t.strictSame(JSON.parse(replaceSignInDigest(JSON.stringify(original), previous, next)), updated)

  for (const type of ['AWS::CloudFormation::WaitCondition', 'AWS::CloudFormation::WaitConditionHandle']) {
    t.not(getLogicalId(original, type), getLogicalId(updated, type))
  }
})

t.test('the default user data is under 8 KB, and has the script exactly as it is in the source', async t => {
  const text = renderUserData({ ...buildSettings({}), signIn: createSignInDigest() }, 's'.repeat(550))
  t.ok(Buffer.byteLength(text) < 8000, `${Buffer.byteLength(text)} bytes`)
  t.ok(getUserData(getTemplate()).includes(readFileSync(new URL('../lib/user-data.sh', import.meta.url), 'utf8')))
})

t.test("user data that EC2 would reject can't be deployed, and the error names the longest setting", async t => {
  const findSizeErrors = (context: Context) =>
    Annotations.fromStack(createStack(context)).findError('*', Match.stringLikeRegexp('user data'))
  const spareBytes = maxUserDataBytes - Buffer.byteLength(renderUserData(buildSettings({}), ''))
  const withSpareBytes = (bytes: number) => ({ repository: baseContext.repository + 'r'.repeat(spareBytes - bytes) })

  t.strictSame(findSizeErrors(withSpareBytes(1000)), [])
  assertShape(
    t,
    findSizeErrors(withSpareBytes(549)),
    [{ entry: { data: /but EC2 accepts only 16384: shorten your settings, starting with REPOSITORY, which takes/ } }],
    'no room for a real signal URL',
  )
})

t.test('the user data runs on every boot, and starts with the settings', async t => {
  const text = getUserData(getTemplate({ cache: 'off', replicas: '5', domain: 'shop.example', rateLimit: '20' }))
  t.match(text, /^[\n\x20-\x7e]*$/, 'plain ASCII, because its parts declare no transfer encoding')
  t.match(text, /cloud_final_modules:\n- \[scripts-user, always\]/)
  t.match(
    text,
    /#!\/bin\/bash\nreadonly REPOSITORY='https:\/\/example.com\/bazaar.git'\nreadonly REPOSITORY_KEY=''\nreadonly COMMIT='a{40}'\n/,
  )
  t.match(
    text,
    /readonly PORT='8080'\nreadonly DOMAIN='shop.example'\nreadonly CACHE='0'\nreadonly REPLICAS='5'\nreadonly RESTOCK=''\nreadonly DATABASE=''\nreadonly ADMIN_TOKEN=''\nreadonly SIGNAL_URL='signal'\nexport BAZAAR_ORDERS='token'\nexport BAZAAR_RATE_LIMIT='20'\n/,
  )
})

t.test('the user data fits with a repository key and every setting at a long value', async t => {
  const parameterName = `/${'p'.repeat(99)}`
  const settings = buildSettings({
    repository: `https://example.com/${'r'.repeat(200)}`,
    registry: `https://example.com/${'r'.repeat(200)}`,
    domain: [...Array(4).fill('d'.repeat(60)), 'example'].join('.'),
    cors: Array.from({ length: 8 }, (_, index) => `https://storefront-${index}.shop.example`).join(','),
    instanceProfile: 'LabInstanceProfile',
    repositoryKey: parameterName,
    database: parameterName,
    adminToken: parameterName,
    restock: '500ms',
    orders: 'token',
    rateLimit: '1000000',
    currency: 'EUR',
    stock: '1000000',
    timeZone: 'America/Argentina/Buenos_Aires',
  })
  const signalUrl = `https://example.com/${'s'.repeat(1000)}`

  const bytes = Buffer.byteLength(renderUserData({ ...settings, signIn: createSignInDigest() }, signalUrl))
  t.ok(bytes < maxUserDataBytes, `${bytes} bytes`)
})

t.test('an instance with a database may read its two parameters and nothing else', async t => {
  const context = { database: '/bazaar/database', adminToken: 'token', timeZone: 'Europe/Berlin' }
  const template = getTemplate(context)
  const { Policies } = getOnlyResource(template, 'AWS::IAM::Role').Properties
  const Statement = [{ Action: 'ssm:GetParameter', Resource: { length: 2 } }]
  assertShape(t, Policies, { length: 1, 0: { PolicyDocument: { Statement: { ...Statement, length: 1 } } } })
  t.match(JSON.stringify(Policies), /":parameter\/bazaar\/database".*":parameter\/token"/)
  t.strictSame(getOnlyResource(template, 'AWS::EC2::Instance').Properties.IamInstanceProfile, {
    Ref: getLogicalId(template, 'AWS::IAM::InstanceProfile'),
  })
  t.match(getUserData(template), /DATABASE='\/bazaar\/database'\n.*\nexport BAZAAR_TIME_ZONE='Europe\/Berlin'\n/s)
  t.equal(getLogicalId(getTemplate({ ...context, instanceProfile: 'LabInstanceProfile' }), 'AWS::IAM::Role'), '')
})

t.test('replacing a lost instance changes no resource that refers to it, and keeps the IP address', async t => {
  const context = { database: '/bazaar/database', domain: 'shop.example', backups: 'off' }
  const [lost, next] = [getTemplate(context).Resources, getTemplate(context, { generation: 2 }).Resources]
  const common = Object.keys(lost).filter(id => id in next)
  for (const id of common) t.strictSame(next[id], lost[id], id)
  t.strictSame(common.map(id => lost[id]?.Type.split('::')[2]).sort(), [
    'EIP',
    'InstanceProfile',
    'Role',
    'Role',
    'SecurityGroup',
  ])
})

t.test('without a repository, the template has a parameter for it, and deploying is rejected', async t => {
  const template = getTemplate({ repository: '' })
  t.hasStrict(template.Parameters, { Repository: { Type: 'String', Default: undefined } })
  t.match(
    JSON.stringify(getOnlyResource(template, 'AWS::EC2::Instance').Properties.UserData),
    `REPOSITORY='",{"Ref":"Repository"}`,
  )

  const environment = { account: '123456789012', region: 'us-east-1' }
  const stack = new BazaarStack(createApp(), { ...buildSettings({ repository: '' }), environment })
  t.equal(Annotations.fromStack(stack).findError('*', Match.stringLikeRegexp('-c repository=')).length, 1)
})

t.test('the outputs show the URL, how to log in and how to benchmark', async t => {
  const getOutput = (context: Context, output: string) => JSON.stringify(getTemplate(context).Outputs[output]?.Value)
  const address = getLogicalId(getTemplate(), 'AWS::EC2::EIP')
  t.equal(getOutput({}, 'Url'), JSON.stringify({ 'Fn::Join': ['', ['http://', { Ref: address }]] }))
  t.equal(
    getOutput({ port: '8080' }, 'Url'),
    JSON.stringify({ 'Fn::Join': ['', ['http://', { Ref: address }, ':8080']] }),
  )
  t.equal(getOutput({ domain: 'shop.example' }, 'Url'), '"https://shop.example"')
  t.match(getOutput({}, 'Benchmark'), /bazaar bench --url .* --p 0"/, 'lookups only, so no orders are placed')
  t.match(getOutput({}, 'Session'), /not configured/)
  t.match(getOutput({ instanceProfile: 'arn:aws:iam::1:instance-profile/Lab' }, 'Session'), /aws ssm start-session/)
  t.match(getOutput({ keyPair: 'vockey', sshFrom: '192.0.2.7/32' }, 'Session'), /ssh -i labsuser.pem ubuntu@/)
  t.match(getOutput({ keyPair: 'mine', sshFrom: '192.0.2.7/32' }, 'Session'), /ssh -i mine.pem ubuntu@/)
})

t.test('everyChoice has each stack option that a later deployment must read back from the template', async t => {
  // `stack` and `region` find the stack, each deployment has its own `commit`, and the rest come from the instance.
  const otherOptions = ['stack', 'region', 'commit', 'ami', 'dataVolume', 'zone']

  t.strictSame(
    [...Object.keys(everyChoice), ...otherOptions].sort(),
    Object.keys(contextKeyDescriptions).sort(),
    'a new option needs a value in infra/test/choices.ts',
  )
})

t.test('every choice can be read back from the template', async t => {
  const readBack = (context: Context) => readChoices(JSON.stringify(getTemplate(context)))
  t.strictSame(readBack(everyChoice), everyChoice)

  // The second stack creates its own instance profile.
  for (const context of [{ port: '8080' }, { database: '/bazaar/database' }]) {
    t.strictSame(buildSettings(readBack(context)), buildSettings(context))
  }
})

t.test('a stack with a domain requires tokens unless told otherwise, and any other says how to close it', async t => {
  const listExports = (context: Context) => getUserData(getTemplate(context)).match(/^export \w*ORDERS.*/gm)
  t.equal(listExports({}), null)
  t.strictSame(listExports({ domain: 'shop.example' }), ["export BAZAAR_ORDERS='token'"])
  t.strictSame(listExports({ domain: 'shop.example', orders: 'open' }), ["export BAZAAR_ORDERS='open'"])

  const samples = { domain: 'shop.example', orders: 'samples' }
  t.strictSame(listExports(samples), ["export BAZAAR_ORDERS='samples'"])
  t.equal(readChoices(JSON.stringify(getTemplate(samples))).orders, 'samples')

  const first = getTemplate({ domain: 'shop.example', currency: 'EUR' })
  t.strictSame(getTemplate(readChoices(JSON.stringify(first))), first, 'the next deployment changes nothing')
  t.equal(first.Outputs.Access, undefined)

  t.match(getTemplate({}).Outputs.Access?.Value, /^anyone can order the sample products\. .* -c orders=token/)
  t.match(getTemplate(everyChoice).Outputs.Access?.Value, /^anyone can order every product\. .* -c orders=token/)
})

t.test(
  "a stack with a domain keeps seven daily snapshots of its instance's data volume, also a reused one",
  async t => {
    for (const volume of [{}, { dataVolume: 'vol-0123456789abcdef0', zone: 'us-east-1b' }]) {
      const template = getTemplate({ domain: 'shop.example', stack: 'Toys', backups: 'off', ...volume })
      const stackTag = { Key: 'bazaar:stack', Value: 'Toys' }
      const targetTag = { Key: 'bazaar:snapshots', Value: 'Toys/1' }
      const zone = { 'Fn::GetAtt': [getLogicalId(template, 'AWS::EC2::Instance'), 'AvailabilityZone'] }
      const schedule = {
        Name: 'Daily',
        CreateRule: { Interval: 24, IntervalUnit: 'HOURS', Times: ['03:00'] },
        RetainRule: { Count: 7 },
        TagsToAdd: [{ Key: 'Name', Value: 'Toys' }, stackTag, { Key: 'bazaar:zone', Value: zone }],
      }
      t.hasStrict(getOnlyResource(template, 'AWS::DLM::LifecyclePolicy').Properties, {
        State: 'ENABLED',
        ExecutionRoleArn: { 'Fn::GetAtt': [getLogicalId(template, 'AWS::IAM::Role'), 'Arn'] },
        PolicyDetails: {
          ResourceTypes: ['INSTANCE'],
          TargetTags: [targetTag],
          Parameters: { ExcludeBootVolume: true },
          Schedules: [schedule],
        },
      })
      t.match(
        JSON.stringify(getOnlyResource(template, 'AWS::EC2::Instance').Properties.Tags),
        JSON.stringify(targetTag),
      )
      t.match(
        JSON.stringify(getOnlyResource(template, 'AWS::IAM::Role')),
        /"dlm\.amazonaws\.com".*:policy\/service-role\/AWSDataLifecycleManagerServiceRole"/,
      )
    }
  },
)

t.test("a replaced instance's snapshot policy has another target than the one that it replaces", async t => {
  const template = getTemplate({ domain: 'shop.example' }, { generation: 2 })
  const { TargetTags } = getOnlyResource(template, 'AWS::DLM::LifecyclePolicy').Properties.PolicyDetails
  t.strictSame(TargetTags, [{ Key: 'bazaar:snapshots', Value: 'Bazaar/2' }])
})

t.test('a stack without daily snapshots needs no role, and says why it has none', async t => {
  const domain = 'shop.example'
  const describe = (context: Context) => {
    const { Resources, Outputs } = getTemplate(context)
    const types = Object.values(Resources).map(({ Type }) => Type)
    return [types.filter(type => /IAM|DLM/.test(type)).length, Outputs.SnapshotSchedule?.Value]
  }

  t.strictSame(describe({}), [0, undefined])
  t.strictSame(describe({ domain, snapshots: 'off', backups: 'off' }), [0, 'off'])
  assertShape(t, describe({ domain, instanceProfile: 'Lab' }), [0, /^none, .* own instance profile.* -c snapshots=on/])
  assertShape(t, describe({ domain, instanceProfile: 'Lab', snapshots: 'on' }), [2, /^daily/])
  t.equal(getUserData(getTemplate({ domain, snapshots: 'off' })), getUserData(getTemplate({ domain })), 'no restart')
})

const listTypes = ({ Resources }: Template) => Object.values(Resources).map(({ Type }) => Type)

t.test('a stack has backups with a domain and no instance profile, unless --backups says otherwise', async t => {
  const domain = 'shop.example'
  const describe = (context: Context, overrides = {}) => {
    const template = getTemplate(context, overrides)
    const count = (type: string) => listTypes(template).filter(each => each === type).length
    const isPassed = getUserData(template).includes('\nexport BACKUP_BUCKET=')
    return [count('AWS::S3::Bucket'), count('AWS::CloudWatch::Alarm'), isPassed, template.Outputs.BackupSchedule?.Value]
  }

  t.strictSame(describe({}), [0, 0, false, undefined])
  assertShape(t, describe({ domain }), [1, 2, true, /^continuous/])
  assertShape(t, describe({ backups: 'on' }), [1, 2, true, /^continuous/])
  assertShape(t, describe({ domain, backups: 'off' }), [0, 0, false, /^off/])
  assertShape(t, describe({ domain, instanceProfile: 'Lab' }), [0, 0, false, /own instance profile.* -c backups=on/])
  assertShape(t, describe({ domain }, { commitPredatesBackups: true }), [1, 0, true, /^no backups or alarms, .* 4\.0/])

  const { Outputs } = getTemplate({ instanceProfile: 'Lab', backups: 'on' })
  t.match(JSON.stringify(Outputs.BackupPolicy?.Value), /s3:PutObject.*cloudwatch:PutMetricData/)
  t.equal(getTemplate({ domain }).Outputs.BackupPolicy, undefined)
})

t.test('the bucket is private, outlives the stack, and keeps deleted files for a week', async t => {
  const template = getTemplate({ domain: 'shop.example' })
  const { Properties, DeletionPolicy, UpdateReplacePolicy } = getOnlyResource(template, 'AWS::S3::Bucket')
  const { Tags: _, ...properties } = Properties

  t.strictSame([DeletionPolicy, UpdateReplacePolicy], ['Retain', 'Retain'])
  t.strictSame(properties, {
    BucketEncryption: {
      ServerSideEncryptionConfiguration: [{ ServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }],
    },
    LifecycleConfiguration: {
      Rules: [
        {
          AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 },
          ExpiredObjectDeleteMarker: true,
          NoncurrentVersionExpiration: { NoncurrentDays: 7 },
          Status: 'Enabled',
        },
      ],
    },
    PublicAccessBlockConfiguration: {
      BlockPublicAcls: true,
      BlockPublicPolicy: true,
      IgnorePublicAcls: true,
      RestrictPublicBuckets: true,
    },
    VersioningConfiguration: { Status: 'Enabled' },
  })

  const tlsOnly = { Effect: 'Deny', Condition: { Bool: { 'aws:SecureTransport': 'false' } } }
  t.hasStrict(getOnlyResource(template, 'AWS::S3::BucketPolicy'), {
    DeletionPolicy: 'Retain',
    Properties: { PolicyDocument: { Statement: [tlsOnly] } },
  })
})

t.test('the alarms email the address after 15 bad minutes, and silence counts as down', async t => {
  const template = getTemplate({ domain: 'shop.example', alarmEmail: 'owner@shop.example' })
  const topic = { Ref: getLogicalId(template, 'AWS::SNS::Topic') }
  const alarm = (MetricName: string, TreatMissingData: string) => ({
    DependsOn: [getLogicalId(template, 'AWS::CloudFormation::WaitCondition')],
    Properties: {
      ...{
        Namespace: 'Bazaar',
        MetricName,
        TreatMissingData,
        AlarmActions: [topic],
        Period: 300,
        EvaluationPeriods: 3,
      },
      ...{ Statistic: 'Maximum', ComparisonOperator: 'LessThanThreshold', Threshold: 1 },
      Dimensions: [{ Name: 'Bucket', Value: { Ref: getLogicalId(template, 'AWS::S3::Bucket') } }],
    },
  })

  const alarms = Object.values(template.Resources).filter(({ Type }) => Type === 'AWS::CloudWatch::Alarm')
  t.hasStrict(alarms, [alarm('Ready', 'breaching'), alarm('BackedUp', 'ignore')])
  t.strictSame(getOnlyResource(template, 'AWS::SNS::Subscription').Properties, {
    TopicArn: topic,
    Protocol: 'email',
    Endpoint: 'owner@shop.example',
  })

  const withoutEmail = getTemplate({ domain: 'shop.example' })
  t.match(withoutEmail.Outputs.Alarms?.Value, /^nobody would be told: /)
  t.equal(getUserData(withoutEmail), getUserData(template), 'another address needs no restart')
})

t.test('a recovery touches the IP address only after it has succeeded, so its rollback completes', async t => {
  const context = { domain: 'shop.example' }
  const restore = { source: 's3://own', bucket: 'own', until: null }
  const [lost, next] = [getTemplate(context), getTemplate(context, { generation: 2, restore })]
  const [address, wait] = ['AWS::EC2::EIP', 'AWS::CloudFormation::WaitCondition'].map(type => getLogicalId(next, type))

  const lostInstance = getLogicalId(lost, 'AWS::EC2::Instance')
  const keptIds = Object.keys(lost.Resources).filter(id => id in next.Resources)
  t.strictSame(
    keptIds.filter(id => JSON.stringify(lost.Resources[id]?.Properties).includes(`"${lostInstance}"`)),
    [address],
  )
  t.strictSame(next.Resources[address]?.DependsOn, [wait])
  t.equal(getTemplate(context, { generation: 2 }).Resources[address]?.DependsOn?.length, 1, 'a surviving volume')
  t.notOk(next.Resources[wait]?.DependsOn?.includes(address))
  t.ok(keptIds.includes(getLogicalId(lost, 'AWS::S3::Bucket')))
})

t.test("no option's error repeats a password or a token", async t => {
  const messages: string[] = []
  for (const key of Object.keys(contextKeyDescriptions)) {
    for (const value of ['https://anna:sesame@git.example/shop', 'sesame_q7ZrLw0hT4mVx9KcB2nYe6UaJ1s']) {
      try {
        buildSettings({ [key]: value })
      } catch (error) {
        messages.push(error.message)
      }
    }
  }

  t.ok(messages.includes('registry must be a URL, got "https://***@git.example/shop"'))
  t.notMatch(messages.join('\n'), 'sesame')
  for (const repositoryKey of ['-----BEGIN OPENSSH PRIVATE KEY-----\nsesame', 'anna:sesame']) {
    t.throws(() => buildSettings({ repositoryKey }), { message: /^repositoryKey must be the name .* not its value$/ })
  }
})

t.test('the error for an invalid setting names the setting, the rule and the value', async t => {
  const expectError = (context: Context, message: string) => t.throws(() => buildSettings(context), { message })
  expectError({ port: '0' }, 'port must not be 0, because the firewall needs a fixed port')
  expectError({ port: '65536' }, 'port must be an integer 0..65535, got "65536"')
  expectError(
    { domain: 'https://shop.example' },
    'domain must be a name such as shop.example, got "https://shop.example"',
  )
  expectError(
    { domain: 'shop.example', port: '8080' },
    'port must be 80 with a domain, because certificates are issued through it, got 8080',
  )
  expectError({ restock: '10' }, 'restock must be off or a time like 500ms, 10s or 2m, at most 24h, got "10"')
  t.throws(() => buildSettings({ orders: 'closed' }), { message: /^orders must be .*token, got "closed"$/ })
  expectError({ snapshots: 'no' }, 'snapshots must be on or off, got "no"')
  expectError({ rateLimit: '-1' }, 'rateLimit must be off or an integer 1..1000000, got "-1"')
  expectError(
    { timeZone: 'Berlin' },
    'timeZone must be a time zone such as Europe/Berlin, America/New_York or UTC, got "Berlin"',
  )

  const notANameMessage =
    'database must be the name of a parameter in SSM Parameter Store, such as /bazaar/database, not its value'
  t.throws(() => buildSettings({ database: 'postgres://shop:secret@db/shop' }), {
    message: new RegExp(`^${notANameMessage}$`),
  })

  expectError({ replicas: '4' }, 'replicas must be an odd integer 1..9, got "4"')
  expectError({ commit: 'main' }, 'commit must be a full commit id of 40 hex digits, got "main"')
  const notPublicMessage = 'repository must be a public URL unless repositoryKey is set'
  expectError({ repository: "https://x/'; reboot '" }, `${notPublicMessage}, got "https://x/'; reboot '"`)
  expectError({ repository: 'git@github.com:shop/bazaar' }, `${notPublicMessage}, got "git@github.com:shop/bazaar"`)

  const needsProfile = "repositoryKey needs instanceProfile too, or the instance can't read the key"
  expectError({ repositoryKey: '/bazaar/key' }, needsProfile)
  expectError({ keyPair: 'vockey' }, 'SSH needs both keyPair and sshFrom, got only keyPair')
  expectError({ keyPair: 'vockey', sshFrom: '0.0.0.0/0' }, 'sshFrom must be /8 to /32, got 0.0.0.0/0')
  expectError({ zone: 'us-east-1a' }, 'reusing a volume needs both dataVolume and zone, got only zone')
  t.throws(() => createStack({ instanceType: 't4g.micro' }), /instanceType must be x86/)
  t.equal(buildSettings({ instanceProfile: 'arn:aws:iam::1:instance-profile/path/Lab' }).instanceProfile, 'Lab')
})

t.test('a public repository is cloned without a key or password', async t => {
  t.equal(toPublicRepositoryUrl('git@github.com:shop/bazaar.git'), 'https://github.com/shop/bazaar.git')
  t.equal(toPublicRepositoryUrl('ssh://git@github.com/shop/bazaar.git'), 'https://github.com/shop/bazaar.git')
  t.equal(toPublicRepositoryUrl('https://me:secret@github.com/shop/bazaar'), 'https://github.com/shop/bazaar')
  t.equal(toPublicRepositoryUrl('/srv/bazaar'), null)
})

t.test("a private repository is cloned from its original address, with the key's name and no password", async t => {
  const context = { repositoryKey: '/bazaar/key', instanceProfile: 'LabInstanceProfile' }
  for (const repository of [
    'git@github.com:shop/bazaar.git',
    'ssh://git@shop.example:2222/bazaar',
    'https://x/y.git',
  ]) {
    const text = getUserData(getTemplate({ ...context, repository }))
    t.match(text, `readonly REPOSITORY='${repository}'\nreadonly REPOSITORY_KEY='/bazaar/key'\n`)
  }

  t.throws(() => buildSettings({ ...context, repository: 'https://me:secret@x/y' }), /without a password/)
})

t.test('deploy parses its arguments and rejects unknown ones', async t => {
  t.hasStrict(parseDeployOptions(['update', 'v2', '--cache', 'off', '--yes']), {
    ...{ command: 'update', commandArgs: ['v2'], context: { cache: 'off' }, yes: true },
  })
  t.hasStrict(parseDeployOptions(['bench', '--clients', '9']), {
    command: 'bench',
    commandArgs: ['--clients', '9'],
  })
  t.strictSame(parseDeployOptions(['bench', '--clients', '9']).context, {})
  t.throws(() => parseDeployOptions(['statsu']), /unknown command "deploy statsu"; did you mean status\?/)
  t.throws(() => parseDeployOptions(['--prot', '80']), /Unknown option '--prot'; did you mean --port\?/)
  t.throws(() => parseDeployOptions(['logs', '--lines', '0']), /--lines must be an integer 1..10000, got "0"/)
})

t.test('the instance treats a signal as late before CloudFormation does', async t => {
  const { Timeout } = getOnlyResource(getTemplate(), 'AWS::CloudFormation::WaitCondition').Properties
  const limit = Number(/\bsignal_timeout=(\d+)/.exec(getUserData(getTemplate()))?.[1])
  t.ok(limit <= Number(Timeout) - 60, `${limit} s of ${Timeout}`)
})

t.test('cdk-nag finds nothing except the documented exceptions', async t => {
  const stack = createStack()
  Validations.of(stack).acknowledge(
    { id: 'AwsSolutions-EC23', reason: "a shop's public port is open to everyone" },
    { id: 'AwsSolutions-EC28', reason: 'detailed monitoring costs extra, and the shop has its own metrics' },
    { id: 'AwsSolutions-EC29', reason: 'the instance holds no data: the orders are on a retained volume' },
  )

  t.strictSame(new AwsSolutionsChecks().validateScope(stack).violations, [])
})
