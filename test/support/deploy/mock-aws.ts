// What EC2 puts around a machine, on one loopback port of a network of its own (run it under `unshare --net`): the
// instance metadata service, the package registry, Parameter Store, a host of a private repository, and whoever takes the
// signal. It ends when standard input closes.
//
// node cloud.ts USER_DATA_FILE PACKAGES_FOLDER PARAMETERS_FILE REPOSITORY
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { dirname, join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { instanceId, mockAwsPort } from './mock-aws-config.ts'

const [userDataFile = '', packagesFolder = '', parametersFile = '', repository = ''] = process.argv.slice(2)

/** The metadata tree, as far as cloud-init walks it; a folder ends with `/`. */
const metadata: Record<string, string> = {
  '': 'instance-id\ninstance-type\nlocal-hostname\nplacement/',
  'instance-id': instanceId,
  'instance-type': 't2.micro',
  'local-hostname': 'ip-172-31-0-10.ec2.internal',
  'placement/': 'availability-zone',
  'placement/availability-zone': 'us-east-1a',
  'placement/region': 'us-east-1',
  'iam/security-credentials/': 'LabRole',
  'iam/security-credentials/LabRole': '{"AccessKeyId": "id", "SecretAccessKey": "secret", "Token": "session"}',
}

const parameters = JSON.parse(readFileSync(parametersFile, 'utf8')) as Record<string, string>

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const path = request.url ?? '/'
  if (path.startsWith('/signal/')) {
    console.log(JSON.stringify(JSON.parse(await text(request))))
    response.end()
  } else if (path === '/latest/api/token') {
    response.setHeader('x-aws-ec2-metadata-token-ttl-seconds', '21600').end('token')
  } else if (request.method === 'POST' && path === '/') {
    const { Name } = JSON.parse(await text(request)) as { Name: string }
    response.end(JSON.stringify({ Parameter: { Value: parameters[Name] } }))
  } else if (path.startsWith('/git/')) {
    await serveRepository(request, response)
  } else {
    const found = find(path)
    response.writeHead(found === null ? 404 : 200).end(found ?? '')
  }
}

async function serveRepository(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { authorization = '', 'content-type': type = '', 'content-encoding': encoding = '' } = request.headers
  if (Buffer.from(authorization.slice('Basic '.length), 'base64').toString() !== `x-access-token:${parameters.token}`) {
    response.writeHead(401, { 'www-authenticate': 'Basic realm="private"' }).end()
    return
  }

  const [path = '', query = ''] = (request.url ?? '').slice('/git'.length).split('?')
  const env = {
    ...{ ...process.env, GIT_PROJECT_ROOT: dirname(repository), GIT_HTTP_EXPORT_ALL: '1', PATH_INFO: path },
    ...{ REQUEST_METHOD: request.method, QUERY_STRING: query, CONTENT_TYPE: type, HTTP_CONTENT_ENCODING: encoding },
    GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
  }
  const backend = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'inherit'] })
  request.pipe(backend.stdin)

  const answer = await buffer(backend.stdout)
  const end = answer.indexOf('\r\n\r\n')
  for (const line of answer.subarray(0, end).toString().split('\r\n')) {
    const [name = '', value = ''] = line.split(': ')
    if (name !== 'Status') response.setHeader(name, value)
  }

  response.end(answer.subarray(end + 4))
}

function find(path: string): string | Buffer | null {
  const [, scope, archive] = /^\/(?:@([^/]+)\/)?[^/]+\/-\/([^/]+)$/.exec(path) ?? []
  // `npm pack` puts the scope into the name of the file.
  if (archive !== undefined) {
    return readFileSync(join(packagesFolder, scope === undefined ? archive : `${scope}-${archive}`))
  }

  // The first part of a metadata path is the version of its format.
  const [, kind, rest = ''] = /^\/[^/]+\/(meta-data|user-data)\/?(.*)$/.exec(path) ?? []
  if (kind === 'user-data') return readFileSync(userDataFile)
  return kind === undefined ? null : (metadata[rest] ?? null)
}

execFileSync('ip', ['link', 'set', 'lo', 'up'])
process.stdin.resume().once('close', () => process.exit())

createServer((request, response) => {
  answer(request, response).catch(error => response.writeHead(500).end(String(error)))
}).listen(mockAwsPort, '127.0.0.1', () => console.log('listening'))
