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

/** Debian has both in folders that only root has on its path. */
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` }
const without = (program: string) =>
  spawnSync(program, ['-V'], { env }).error === undefined ? false : `there is no ${program}`

const answerMaxMs = 15_000

/** A proxy as it comes, which listens on a socket in a folder of its own. */
async function start(t: Test, program: string, args: (folder: string, socket: string) => string[]): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), `bazaar-${program}-`))
  // Started by root, they give their workers to another user.
  chmodSync(folder, 0o755)
  const socket = join(folder, 'socket')
  const child = spawn(program, args(folder, socket), { env, stdio: ['ignore', 'ignore', 'pipe'] })
  const said = text(child.stderr)
  t.teardown(async () => {
    if (child.exitCode === null) {
      child.kill('SIGTERM')
      await once(child, 'exit')
    }

    rmSync(folder, { recursive: true, force: true })
  })

  await waitFor(`${program}, or its end`, async () => child.exitCode !== null || (await isOpen(socket)))
  return child.exitCode === null ? socket : Promise.reject(new Error(await said))
}

async function isOpen(path: string): Promise<boolean> {
  const socket = connect(path)
  return once(socket, 'connect').then(
    () => socket.destroy() !== null,
    () => false,
  )
}

async function open(socketPath: string, path: string, headers = {}, body?: object): Promise<IncomingMessage> {
  const asked = request({ socketPath, path, headers, method: body === undefined ? 'GET' : 'POST', agent: false })
  asked.end(body && JSON.stringify(body))

  // A proxy that collects an answer without an end never hands on its head.
  const [answer] = (await once(asked, 'response', { signal: AbortSignal.timeout(answerMaxMs) })) as [IncomingMessage]
  return answer.setEncoding('utf8')
}

async function shop(t: Test) {
  const { app, cluster } = await setUpFrontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  return { cluster, port: (app.server.address() as { port: number }).port }
}

tap.test('a cache in front shows no old stock, and every order that exists', { skip: without('varnishd') }, async t => {
  const { port } = await shop(t)
  const socket = await start(t, 'varnishd', (folder, listen) => [
    ...['-F', '-n', folder, '-a', listen, '-b', `127.0.0.1:${port}`],
  ])

  const read = async (path: string, body?: object) => {
    const answer = await open(socket, path, {}, body)
    return { status: answer.statusCode, ...JSON.parse(await text(answer)) }
  }

  t.match(await read('/orders/1'), { status: 404 })
  t.match(await read('/products/Tux'), { status: 200, data: { quantity: 100 } })
  t.match(await read('/products'), { data: [{ quantity: 100 }] })
  t.match(await read('/orders', { name: 'Tux', quantity: 1 }), { status: 200, data: { number: 1 } })
  t.match(await read('/orders/1'), { status: 200, data: { number: 1 } })
  t.match(await read('/products/Tux'), { data: { quantity: 99 } })
  t.match(await read('/products'), { data: [{ quantity: 99 }] })
})

tap.test('a proxy in front hands events on at once', { skip: without('nginx') }, async t => {
  const { cluster, port } = await shop(t)
  const socket = await start(t, 'nginx', (folder, listen) => {
    const file = join(folder, 'nginx.conf')
    const places = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      name => `${name}_temp_path ${folder}/${name};`,
    )
    const server = `server { listen unix:${listen}; location / { proxy_pass http://127.0.0.1:${port}; } }`
    writeFileSync(
      file,
      `daemon off; pid ${folder}/pid; events {} http { access_log off; ${places.join(' ')} ${server} }`,
    )

    return ['-e', 'stderr', '-c', file]
  })

  for (const path of ['/events?orders', '/events']) {
    const answer = await open(socket, path, ownerHeaders)
    let told = ''
    answer.on('data', chunk => {
      told += chunk
    })
    await waitFor(`${path}: where it begins`, () => /^id: \d+$/m.test(told))

    if (path === '/events') {
      await text(await open(socket, '/orders', {}, { name: 'Tux', quantity: 1 }))
      await waitFor('the order', () => told.includes(`id: ${cluster.index}\nevent: product\ndata: {"name":"Tux"`))
    }

    answer.destroy()
  }
})
