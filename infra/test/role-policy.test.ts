// Runs backups, a restore and the timer with only an instance's role, and compares their requests with its policy.
import { once } from 'node:events'
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { checkDestination, openDestination, parseDestination } from '../../packages/backup/src/index.ts'
import { synthesizeTemplate, type Template } from '../../test/support/deploy/template.ts'
import { repoRoot, run } from '../../test/support/exec.ts'
import { S3Server, s3SkipReason } from '../../test/support/s3-server.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { TestShop } from '../../test/support/test-shop.ts'
import { waitFor } from '../../test/support/wait.ts'

/** Returns the action that IAM checks for a request to S3, as in "Actions, resources, and condition keys for Amazon S3". */
function describeS3Request({ method, url }: IncomingMessage): string {
  const { pathname, searchParams } = new URL(url, 'http://s3')
  const [, bucket, key] = pathname.split('/')
  const operation = [method, key ? 'object' : 'bucket', ...[...searchParams.keys()].filter(isOperationName)].join(' ')

  const action = {
    'GET bucket list-type': 'ListBucket',
    'GET bucket uploads': 'ListBucketMultipartUploads',
    'GET object': 'GetObject',
    'PUT object': 'PutObject',
    'POST object uploads': 'PutObject',
    'PUT object uploadId': 'PutObject',
    'POST object uploadId': 'PutObject',
    'DELETE object uploadId': 'AbortMultipartUpload',
    'DELETE object': 'DeleteObject',
  }[operation]
  return `s3:${action ?? operation} ${bucket}${key ? '/*' : ''}`
}

const isOperationName = (name: string) => !/^(x-id|prefix|delimiter|continuation-token|max-keys|partNumber)$/.test(name)

/** Lists what the instance's role may do, in the form of `describeS3Request`. */
function listGrants({ Resources }: Template, ownBucket: string): string[] {
  const resolve = value => {
    if (typeof value === 'string') return value.replace(/^.*:::/, '')
    if (value['Fn::Join'])
      return resolve(
        value['Fn::Join'][1]
          .map(part => (part.Ref ? '' : resolve(part)))
          .join('')
          .replace(/^arn:/, ''),
      )
    return Resources[value['Fn::GetAtt'][0]].Type === 'AWS::S3::Bucket' ? ownBucket : 'another resource'
  }

  const policies = Object.values(Resources).flatMap(({ Properties }) => Properties?.Policies ?? [])
  const grants = policies
    .flatMap(({ PolicyDocument }) => PolicyDocument.Statement)
    .flatMap(({ Action, Resource, Condition }) => {
      const target = Condition?.StringEquals['cloudwatch:namespace'] ?? resolve(Resource)
      return [Action].flat().map(action => `${action} ${target}`)
    })
  return grants.sort()
}

t.test("the role's policy allows exactly what the instance requests", { skip: s3SkipReason }, async t => {
  const s3 = await S3Server.start()
  t.teardown(() => s3.stop())
  const location = `s3://${s3.bucket}`

  const role = { token: 'first', lifetimeMs: 3_600_000, requestsWithoutSession: 0 }
  const requests = new Set<string>()
  const takeRequests = () => {
    const taken = [...requests].sort()
    requests.clear()
    return taken
  }

  function serveMetadata({ method, url, headers }: IncomingMessage, response: ServerResponse) {
    if (method === 'PUT') return response.end('session')
    if (headers['x-aws-ec2-metadata-token'] !== 'session') role.requestsWithoutSession++
    if (url.endsWith('/')) return response.end('role')

    const key = { AccessKeyId: s3.accessKeyId, SecretAccessKey: s3.secretAccessKey }
    return response.end(
      JSON.stringify({ ...key, Token: role.token, Expiration: new Date(Date.now() + role.lifetimeMs) }),
    )
  }

  const server = createServer(async (request, response) => {
    const { method, url, headers } = request
    if (url.startsWith('/latest/')) return serveMetadata(request, response)
    if (headers['x-amz-security-token'] !== role.token) {
      return response.writeHead(400).end('<Error><Code>ExpiredToken</Code></Error>')
    }
    if (headers['x-amz-target'] !== undefined) {
      requests.add(`cloudwatch:${headers['x-amz-target'].split('.')[1]} ${(await json(request)).Namespace}`)
      return response.end('{}')
    }

    requests.add(describeS3Request(request))
    const upstream = forward(s3.endpoint + url, { method, headers }, answer =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    )
    request.pipe(upstream.on('error', () => response.destroy()))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())

  const mockUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name]
  const roleEnv = { AWS_EC2_METADATA_SERVICE_ENDPOINT: mockUrl, AWS_ENDPOINT_URL: mockUrl, AWS_REGION: 'us-east-1' }
  t.throws(() => parseDestination(location, process.env), /access key is missing/, 'nothing probes for a role')
  Object.assign(process.env, roleEnv)

  const shop = new TestShop(t, { args: ['--replicas', '1', '--backup-to', location], environment: roleEnv })
  await shop.up()
  const request = async (path: string, method = 'GET', body?: object) => {
    const headers = { authorization: `Bearer ${shop.adminToken}` }
    return (await fetch(shop.url + path, { method, headers, body: body && JSON.stringify(body) })).json()
  }
  const getDestination = async () => (await request('/backups')).data.destinations[0]
  await waitFor('the first backup', async () => (await getDestination()).lastSuccessAt)
  await request('/orders', 'POST', { name: 'Tux', quantity: 1 })

  const timerArgs = [s3.bucket, join(shop.dataDirectory, 'admin-token'), shop.url]
  await run(process.execPath, [join(repoRoot, 'packages/cli/dist/report-health.js'), ...timerArgs])

  const adminBucket = { ...s3.settings, endpoint: mockUrl, prefix: 'admin' }
  t.hasStrict(
    await request('/backups/destination', 'PUT', adminBucket),
    { error: { reason: 'INVALID' } },
    "the admin's bucket never gets the role's token",
  )
  await shop.stop()

  // Only a large backup is uploaded in parts, and only an old one is deleted.
  role.lifetimeMs = 60_000
  const destination = await openDestination(parseDestination(location, process.env))
  async function* createParts(isCutOff: boolean) {
    yield Buffer.alloc(9 * 1024 * 1024)
    if (isCutOff) throw new Error('cut off')
  }
  await destination.put('large', createParts(false))
  await t.rejects(destination.put('cut', createParts(true)), /cut off/)
  role.token = 'second'
  await t.resolves(checkDestination(destination), 'credentials that are about to expire are renewed')

  const code = { repository: 'https://git.example/shop', registry: 'https://npm.example' }
  const getGrants = async (context: object) =>
    listGrants(await synthesizeTemplate({ ...code, ...context }, createTempDirectory()), s3.bucket)
  t.strictSame(takeRequests(), await getGrants({ domain: 'shop.example' }), 'backups and the timer')

  const restoreArgs = ['--data', join(shop.directory, 'restored'), '--replicas', '1', '--deploy-options', 'none']
  t.match(await shop.runOrThrow('deploy', 'restore-volume', location, ...restoreArgs), /restored 1 order.*paused/s)
  t.strictSame(takeRequests(), await getGrants({ restoreFrom: location }), 'a restore')
  t.equal(role.requestsWithoutSession, 0)
})
