import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { EC2Client } from '@aws-sdk/client-ec2'
import t from 'tap'
import { createSelfSignedCertificate, opensslSkipReason } from '../../test/support/certificate.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { AwsClient } from '../lib/deploy/aws-client.ts'
import { type ConnectionOptions, loadAwsConfig } from '../lib/deploy/aws-config.ts'
import { explainAwsError } from '../lib/deploy/aws-errors.ts'
import { checkCredentials } from '../lib/deploy/preflight.ts'
import { generateSignInCode } from '../lib/sign-in.ts'
import { region, repositoryRoot, runToCompletion } from './mock-aws.ts'

const home = createTempDirectory()
const inOneHour = new Date(Date.now() + 3_600_000)

/** Each request's action, the access key that signed it, and whether it was addressed to a proxy. */
let requests: { action: string; key: string | undefined; isProxied: boolean }[] = []

/** A stub of AWS. It also answers as an HTTP proxy, without forwarding anything. */
const respond: RequestListener = async (request, response) => {
  const { url = '', headers } = request
  const action = new URLSearchParams(await text(request)).get('Action') ?? 'other'
  const key = /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1]
  requests.push({ action, key, isProxied: url.startsWith('http:') })

  const roleCredentials = { accessKeyId: 'sso', secretAccessKey: 'x', sessionToken: 'x', expiration: +inOneHour }
  const results: Record<string, string> = {
    GetCallerIdentity: '<Account>123456789012</Account><Arn>arn:aws:iam::123456789012:user/test</Arn>',
    AssumeRole: `<Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>x</SecretAccessKey></Credentials>`,
  }
  const xml = `<${action}Response><${action}Result>${results[action] ?? ''}</${action}Result></${action}Response>`
  response.end(action === 'other' ? JSON.stringify({ roleCredentials }) : xml)
}

const server = createServer(respond)
await once(server.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => server.close())
const stubUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

const roleArn = 'arn:aws:iam::123456789012:role/deployer'
const startUrl = `${stubUrl}/start`
const profiles = {
  ...Object.fromEntries(
    ['default', 'work', 'old'].map(name => [name, [`aws_access_key_id=${name}`, 'aws_secret_access_key=x']]),
  ),
  role: [`role_arn=${roleArn}`, 'source_profile=work'],
  mfa: [`role_arn=${roleArn}`, 'source_profile=work', 'mfa_serial=device', 'region=eu-west-1'],
  sso: [`sso_start_url=${startUrl}`, `sso_region=${region}`, 'sso_account_id=123456789012', 'sso_role_name=deployer'],
  inspected: ['aws_access_key_id=inspected', 'aws_secret_access_key=x', `ca_bundle=${home}/localhost.pem`],
}
const sections = Object.entries(profiles).map(([name, lines]) => [`[profile ${name}]`, ...lines].join('\n'))
mkdirSync(join(home, '.aws/sso/cache'), { recursive: true })
writeFileSync(join(home, '.aws/config'), sections.join('\n'))
writeFileSync(
  join(home, `.aws/sso/cache/${createHash('sha1').update(startUrl).digest('hex')}.json`),
  JSON.stringify({ accessToken: 'x', expiresAt: inOneHour }),
)

const baseEnv = { PATH: process.env.PATH, HOME: home, AWS_ENDPOINT_URL: stubUrl, AWS_EC2_METADATA_DISABLED: 'true' }
const exportedKeys = { AWS_ACCESS_KEY_ID: 'exported', AWS_SECRET_ACCESS_KEY: 'x' }

/** Changes the real environment instead of replacing `process.env`, because `homedir()` reads that one. */
function setUp(env: NodeJS.ProcessEnv, cdkSettings: object = {}): void {
  for (const name of Object.keys(process.env)) {
    if (/^(AWS_|CDK_|REQUESTS_)|proxy$/i.test(name)) delete process.env[name]
  }
  Object.assign(process.env, baseEnv, env)
  writeFileSync(join(home, '.cdk.json'), JSON.stringify(cdkSettings))
  requests = []
}

/** Sends a request to each of the three services. Returns all requests that arrived. */
async function callAws(env: NodeJS.ProcessEnv, flags: ConnectionOptions = {}, cdkSettings: object = {}) {
  setUp(env, cdkSettings)
  const aws = await AwsClient.forRegion(region, flags)
  await aws.getAccountId()
  await aws.getTemplate('Bazaar')
  await aws.getParameter('/name')
  return requests
}

t.test('the credentials are the ones that the CDK would choose', async t => {
  const listKeys = async (...args: Parameters<typeof callAws>) => (await callAws(...args)).map(({ key }) => key)
  const thrice = (key: string) => [key, key, key]

  t.strictSame(await listKeys({}), thrice('default'))
  t.strictSame(await listKeys({ AWS_DEFAULT_PROFILE: 'work' }), thrice('work'))
  t.strictSame(await listKeys({ AWS_DEFAULT_PROFILE: 'old', AWS_PROFILE: 'work' }), thrice('work'))
  t.strictSame(await listKeys({ ...exportedKeys, AWS_PROFILE: 'old' }), thrice('exported'))
  t.strictSame(await listKeys({ ...exportedKeys, AWS_PROFILE: 'deleted' }), thrice('exported'))
  t.strictSame(await listKeys({ ...exportedKeys, CDK_PROFILE: 'old' }, { profile: 'work' }), thrice('work'))
  t.strictSame(await listKeys({ ...exportedKeys, CDK_PROFILE: 'work' }, {}, { profile: 'old' }), thrice('work'))
  t.strictSame(await listKeys(exportedKeys, {}, { profile: 'work' }), thrice('work'))
})

t.test('every request goes through the proxy, including those that sign in', async t => {
  const listProxied = async (...args: Parameters<typeof callAws>) =>
    (await callAws(...args)).map(({ isProxied }) => isProxied)

  t.strictSame(await listProxied({ HTTP_PROXY: stubUrl }), [true, true, true])
  t.strictSame(await listProxied({ npm_config_proxy: stubUrl }), [true, true, true], "npm's proxy, which npx passes on")
  t.strictSame(await listProxied({}, { proxy: stubUrl }), [true, true, true])
  t.strictSame(await listProxied({}, {}, { proxy: stubUrl }), [true, true, true])
  t.strictSame(await listProxied({ HTTP_PROXY: stubUrl, NO_PROXY: '127.0.0.1' }), [false, false, false])
  t.strictSame(await listProxied({ npm_config_proxy: stubUrl, NO_PROXY: '127.0.0.1' }), [false, false, false])
  for (const profile of ['role', 'sso']) {
    t.strictSame(await listProxied({ HTTP_PROXY: stubUrl, AWS_PROFILE: profile }), [true, true, true, true], profile)
  }
})

t.test("the CDK's CA bundle is trusted", { skip: opensslSkipReason }, async t => {
  const { cert, key } = createSelfSignedCertificate(home, 'localhost')
  const secure = createHttpsServer({ cert: readFileSync(cert), key: readFileSync(key) }, respond)
  await once(secure.listen(0, 'localhost'), 'listening')
  t.teardown(() => secure.close())
  const env = { AWS_ENDPOINT_URL: `https://localhost:${(secure.address() as AddressInfo).port}` }

  await t.rejects(callAws(env), { message: /self.signed/ })
  t.equal((await callAws({ ...env, AWS_CA_BUNDLE: cert })).length, 3)
  t.equal((await callAws({ ...env, AWS_PROFILE: 'inspected' })).length, 3)
  t.equal((await callAws(env, { caBundlePath: cert })).length, 3)
})

t.test("the SDK's errors for a silent server and for missing credentials are explained", async t => {
  const silent = createServer(() => {})
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => silent.close().closeAllConnections())

  const explainFailure = async (env: NodeJS.ProcessEnv) => {
    setUp({ AWS_ENDPOINT_URL: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`, ...env })
    const aws = new AwsClient(new EC2Client({ ...(await loadAwsConfig({}, 50)), region }), region)
    return aws.getTemplate('Bazaar').catch(error => explainAwsError(error, region).message)
  }

  t.match(await explainFailure({}), /^can't reach AWS in us-east-1: .* 50 ms/)
  t.match(await explainFailure({ AWS_PROFILE: 'deleted' }), /^no credentials \(/)
})

t.test("a profile with MFA gets a command that signs in and keeps the profile's region", async t => {
  const message =
    'the profile mfa needs an MFA code; sign in with AWS CLI v2, and try again without --profile:\n' +
    '  export AWS_PROFILE=mfa && eval "$(aws configure export-credentials --profile mfa --format env)"'
  setUp({ AWS_PROFILE: 'mfa' })
  t.equal(await checkCredentials(await AwsClient.forRegion(undefined)).catch(error => error.message), message)

  setUp({ AWS_PROFILE: 'mfa', ...exportedKeys })
  t.match(await checkCredentials(await AwsClient.forRegion(undefined)), 'valid in eu-west-1')
  t.hasStrict(requests, [{ key: 'exported' }])
})

t.test("npx cdk passes its --profile and --proxy on to the app's own requests", async t => {
  // With a code in its context, the app leaves this checkout's context file alone.
  const context = { 'signIn:Bazaar': generateSignInCode(Date.now()), ami: 'ami-00000001', repository: `${stubUrl}/git` }
  const offline = { CDK_DISABLE_CLI_TELEMETRY: 'true', CDK_DISABLE_VERSION_CHECK: 'true', CDK_VALIDATION: 'false' }
  setUp({ ...exportedKeys, ...offline, AWS_REGION: region }, { context })

  const flags = ['--profile', 'work', '--proxy', stubUrl, '--no-notices', '--output', join(home, 'cdk.out')]
  const args = ['bin/cdk.js', 'list', ...flags]
  const { status, stderr } = await runToCompletion(process.execPath, args, join(repositoryRoot, 'infra'), process.env)
  t.equal(status, 0, stderr)
  t.strictSame(
    requests.filter(({ action }) => action === 'DescribeSecurityGroups'),
    [{ action: 'DescribeSecurityGroups', key: 'work', isProxied: true }],
  )
})
