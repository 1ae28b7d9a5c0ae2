// Mocks the services that an EC2 instance talks to, all on one loopback port: the instance metadata service, the npm
// registry, Parameter Store, CloudWatch, a private git host, and CloudFormation's signal URL. It prints each signal as
// a line of JSON, and exits when its standard input closes. Run it in its own network namespace:
//
// unshare --net node mock-aws.ts USER_DATA_FILE ARCHIVES_DIR PARAMETERS_FILE REPOSITORY
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { dirname, join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { instanceId, mockAwsPort, roleKey } from './mock-aws-config.ts'

const [userDataFile = '', archivesDirectory = '', parametersFile = '', repository = ''] = process.argv.slice(2)

/** The parts of the metadata tree that the instance reads. Directory names end with a slash. */
const metadata: Record<string, string> = {
  '': 'instance-id\ninstance-type\nlocal-hostname\nplacement/',
  'instance-id': instanceId,
  'instance-type': 't2.micro',
  'local-hostname': 'ip-172-31-0-10.ec2.internal',
  'placement/': 'availability-zone',
  'placement/availability-zone': 'us-east-1a',
  'placement/region': 'us-east-1',
  'iam/security-credentials/': 'LabRole',
  'iam/security-credentials/LabRole': JSON.stringify({ ...roleKey, Token: 'session', Expiration: '2100-01-01' }),
}

const parameters = JSON.parse(readFileSync(parametersFile, 'utf8')) as Record<string, string>

/** The last request to CloudWatch, which `GET /last-report` returns. */
let lastReport = 'null'

async function handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const path = request.url ?? '/'
  if (path.startsWith('/signal/')) {
    console.log(JSON.stringify(JSON.parse(await text(request))))
    response.end()
  } else if (path === '/latest/api/token') {
    response.setHeader('x-aws-ec2-metadata-token-ttl-seconds', '21600').end('token')
  } else if (String(request.headers['x-amz-target']).endsWith('.PutMetricData')) {
    lastReport = await text(request)
    response.end('{}')
  } else if (path === '/last-report') {
    response.end(lastReport)
  } else if (request.method === 'POST' && path === '/') {
    const { Name } = JSON.parse(await text(request)) as { Name: string }
    response.end(JSON.stringify({ Parameter: { Value: parameters[Name] } }))
  } else if (path.startsWith('/git/')) {
    await serveRepository(request, response)
  } else {
    const body = readResource(path)
    response.writeHead(body === null ? 404 : 200).end(body ?? '')
  }
}

async function serveRepository(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { authorization = '', 'content-type': contentType = '', 'content-encoding': encoding = '' } = request.headers
  const credentials = Buffer.from(authorization.slice('Basic '.length), 'base64').toString()
  if (credentials !== `x-access-token:${parameters.token}`) {
    response.writeHead(401, { 'www-authenticate': 'Basic realm="private"' }).end()
    return
  }

  const [path = '', query = ''] = (request.url ?? '').slice('/git'.length).split('?')
  const env = {
    ...process.env,
    GIT_PROJECT_ROOT: dirname(repository),
    GIT_HTTP_EXPORT_ALL: '1',
    PATH_INFO: path,
    REQUEST_METHOD: request.method,
    QUERY_STRING: query,
    CONTENT_TYPE: contentType,
    HTTP_CONTENT_ENCODING: encoding,
    GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
  }
  const backend = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'inherit'] })
  request.pipe(backend.stdin)

  // The backend is a CGI program, so it prints headers, a blank line, and the body.
  const output = await buffer(backend.stdout)
  const headersEnd = output.indexOf('\r\n\r\n')
  for (const line of output.subarray(0, headersEnd).toString().split('\r\n')) {
    const [name = '', value = ''] = line.split(': ')
    if (name !== 'Status') response.setHeader(name, value)
  }

  response.end(output.subarray(headersEnd + 4))
}

function readResource(path: string): string | Buffer | null {
  const [, scope, archive] = /^\/(?:@([^/]+)\/)?[^/]+\/-\/([^/]+)$/.exec(path) ?? []
  if (archive !== undefined) {
    // `npm pack` prefixes the file name with the package's scope.
    return readFileSync(join(archivesDirectory, scope === undefined ? archive : `${scope}-${archive}`))
  }

  // A metadata path starts with the API version, which the mock ignores.
  const [, kind, rest = ''] = /^\/[^/]+\/(meta-data|user-data)\/?(.*)$/.exec(path) ?? []
  if (kind === 'user-data') return readFileSync(userDataFile)
  return kind === undefined ? null : (metadata[rest] ?? null)
}

execFileSync('ip', ['link', 'set', 'lo', 'up'])
process.stdin.resume().once('close', () => process.exit())

createServer((request, response) => {
  handleRequest(request, response).catch(error => response.writeHead(500).end(String(error)))
}).listen(mockAwsPort, '127.0.0.1', () => console.log('listening'))
