import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import tap, { type Test } from 'tap'
import { waitFor } from '../../../../test/support/wait.ts'
import { ownerHeaders, setUpFrontend } from '../fixtures/frontend.ts'

/** Debian installs both proxies in directories that are only on root's PATH. */
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` }
const getSkipReason = (program: string) =>
  spawnSync(program, ['-V'], { env }).error === undefined ? false : `${program} is not installed`

const responseTimeoutMs = 60_000

/** Starts a proxy with its default settings, listening on a socket in its own directory. */
async function start(t: Test, program: string, args: (directory: string, socket: string) => string[]): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), `bazaar-${program}-`))
  // When started by root, the proxies run their workers as another user.
  chmodSync(directory, 0o755)
  const socket = join(directory, 'socket')
  const child = spawn(program, args(directory, socket), { env, stdio: ['ignore', 'ignore', 'pipe'] })
  const stderr = text(child.stderr)
  t.teardown(async () => {
    if (child.exitCode === null) {
      child.kill('SIGTERM')
      await once(child, 'exit')
    }

    rmSync(directory, { recursive: true, force: true })
  })

  await waitFor(`${program}, or its end`, async () => child.exitCode !== null || (await isOpen(socket)))
  return child.exitCode === null ? socket : Promise.reject(new Error(await stderr))
}

async function isOpen(path: string): Promise<boolean> {
  const socket = connect(path)
  return once(socket, 'connect').then(
    () => socket.destroy() !== null,
    () => false,
  )
}

async function open(socketPath: string, path: string, headers = {}, body?: object): Promise<IncomingMessage> {
  const clientRequest = request({
    socketPath,
    path,
    headers,
    method: body === undefined ? 'GET' : 'POST',
    agent: false,
  })
  clientRequest.end(body && JSON.stringify(body))

  // A proxy that buffers an endless response never forwards its headers.
  const [response] = (await once(clientRequest, 'response', { signal: AbortSignal.timeout(responseTimeoutMs) })) as [
    IncomingMessage,
  ]
  return response.setEncoding('utf8')
}

async function shop(t: Test) {
  const { app, cluster } = await setUpFrontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  return { cluster, port: (app.server.address() as { port: number }).port }
}

tap.test(
  'a caching proxy serves no stale stock and finds every existing order',
  { skip: getSkipReason('varnishd') },
  async t => {
    const { port } = await shop(t)
    const socket = await start(t, 'varnishd', (directory, listen) => [
      ...['-F', '-n', directory, '-a', listen, '-b', `127.0.0.1:${port}`],
    ])

    const read = async (path: string, body?: object) => {
      const response = await open(socket, path, {}, body)
      return { status: response.statusCode, ...JSON.parse(await text(response)) }
    }

    t.match(await read('/orders/1'), { status: 404 })
    t.match(await read('/products/Tux'), { status: 200, data: { quantity: 100 } })
    t.match(await read('/products'), { data: [{ quantity: 100 }] })
    t.match(await read('/orders', { name: 'Tux', quantity: 1 }), { status: 200, data: { number: 1 } })
    t.match(await read('/orders/1'), { status: 200, data: { number: 1 } })
    t.match(await read('/products/Tux'), { data: { quantity: 99 } })
    t.match(await read('/products'), { data: [{ quantity: 99 }] })
  },
)

tap.test('a reverse proxy forwards events immediately', { skip: getSkipReason('nginx') }, async t => {
  const { cluster, port } = await shop(t)
  const socket = await start(t, 'nginx', (directory, listen) => {
    const file = join(directory, 'nginx.conf')
    const places = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      name => `${name}_temp_path ${directory}/${name};`,
    )
    const server = `server { listen unix:${listen}; location / { proxy_pass http://127.0.0.1:${port}; } }`
    writeFileSync(
      file,
      `daemon off; pid ${directory}/pid; events {} http { access_log off; ${places.join(' ')} ${server} }`,
    )

    return ['-e', 'stderr', '-c', file]
  })

  for (const path of ['/events?orders', '/events']) {
    const response = await open(socket, path, ownerHeaders)
    let received = ''
    response.on('data', chunk => {
      received += chunk
    })
    await waitFor(`${path}: where it begins`, () => /^id: \d+$/m.test(received))

    if (path === '/events') {
      await text(await open(socket, '/orders', {}, { name: 'Tux', quantity: 1 }))
      await waitFor('the order', () => received.includes(`id: ${cluster.index}\nevent: product\ndata: {"name":"Tux"`))
    }

    response.destroy()
  }
})
