import { execFile } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit, startBuyers } from '../support/buyers.ts'
import { createTempDirectory } from '../support/temp-directory.ts'

// These tests follow one shop through routine operations: start it in the background, restart it and back it up under
// load, stop it, and restore it.

const bazaar = fileURLToPath(new URL('../../bin/bazaar', import.meta.url))
const directory = createTempDirectory({ prefix: 'bazaar look ' })
const env = {
  ...process.env,
  NODE_OPTIONS: '',
  ADMIN_TOKEN: '',
  BAZAAR_DATA: join(directory, 'shop'),
  BAZAAR_PORT: '0',
}

interface CommandResult {
  status: number
  stdout: string
  stderr: string
}

function run(args: string[], variables: Record<string, string> = {}): Promise<CommandResult> {
  return new Promise(resolve => {
    execFile(bazaar, args, { cwd: directory, env: { ...env, ...variables } }, (error, stdout, stderr) => {
      resolve({ status: error === null ? 0 : Number(error.code), stdout, stderr })
    })
  })
}

const findReadyURL = ({ stdout }: CommandResult): string => /^ready (\S+)$/m.exec(stdout)?.[1] ?? ''

/** Parses a backup's last line, which summarizes the log entries before it. */
function readBackup(name: string) {
  const lines = readFileSync(join(directory, name), 'utf8').trimEnd().split('\n')
  const trailer = JSON.parse(lines.pop() as string).copy as { entries: number; orders: number }
  return { entryCount: lines.length, trailer }
}

const upResult = await run(['up', '-d', '--stock', '1000000'])
const url = findReadyURL(upResult)

t.teardown(() => run(['down']))

t.test('up -d starts a shop in the background, or explains why it could not', async t => {
  assertShape(t, upResult, {
    status: 0,
    stdout: /\n {2}stop: {2}\S*\/bin\/bazaar down --data '.*shop'\n\n.* expires in .*\nhttp\S+\n$/,
  })
  t.ok((await buyOneUnit(url)) > 0)

  assertShape(t, await run(['up', '-d']), { status: 1, stdout: /a shop is already running in / })
  assertShape(t, await run(['up'], { BAZAAR_REPLICAS: '2' }), { status: 2, stderr: /--replicas must be/ })

  assertShape(t, await run(['logs', 'up']), { status: 0, stdout: /ready http/ })
  assertShape(t, await run(['logs', 'nobody']), { status: 2, stderr: /available logs: catalog-1, frontend-1, order-1/ })
  assertShape(t, await run(['help', 'backup']), { status: 0, stdout: /^Back up a running shop's orders/ })
})

t.test('up -d and login print links that sign the owner in once, and that stay out of the logs', async t => {
  const ownerToken = readFileSync(join(env.BAZAAR_DATA, 'admin-token'), 'utf8').trim()
  const local = await run(['login'], { ADMIN_TOKEN: 'not needed on the server' })
  const remote = await run(['login', '--url', `${url}/`, '--data', 'none'], { ADMIN_TOKEN: ownerToken })
  assertShape(t, local, { status: 0, stdout: /^http\S+\n$/, stderr: /works once and expires in 60 minutes/ })

  for (const { stdout } of [upResult, local, remote]) {
    const [page, code = ''] = stdout.trimEnd().split('\n').at(-1)?.split('#code=') ?? []
    t.equal(page, `${url}/shop`)

    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ code }) }
    const { data } = (await (await fetch(`${url}/sessions`, request)).json()) as { data: { token: string } }
    const shopInfo = await fetch(`${url}/page/shop`, { headers: { authorization: `Bearer ${data.token}` } })
    t.hasStrict(await shopInfo.json(), { data: { isOwner: true } })
    t.equal((await fetch(`${url}/sessions`, request)).status, 401)
    t.notMatch(readFileSync(join(env.BAZAAR_DATA, 'logs/up.log'), 'utf8'), code)
  }

  t.equal((await fetch(`${url}/owner-links`, { method: 'POST' })).status, 404, 'the public port has no such route')
  assertShape(t, await run(['login', '--url', url]), { status: 2, stderr: /set it in ADMIN_TOKEN/ })
  assertShape(t, await run(['login', '--url', url], { ADMIN_TOKEN: 'wrong' }), {
    status: 1,
    stderr: /isn't the owner's/,
  })
  assertShape(t, await run(['login', '--data', 'none']), {
    status: 1,
    stderr: /no shop is running in .*none; there's no shop data there/,
  })
})

t.test('restart replaces every process without failing a request, even with a paused replica', async t => {
  t.hasStrict(await run(['pause', 'leader']), { status: 0 })

  const { numbers, stop } = startBuyers(url, 4)
  const { status, stdout } = await run(['restart'])
  t.strictSame(await stop(), [])

  t.equal(status, 0)
  t.match(stdout, /^(order-\d restarted\n){3}catalog-1 restarted\nfrontend-1 restarted\n$/)
  t.equal(new Set(numbers).size, numbers.length, `${numbers.length} orders`)
})

t.test('restart refuses to begin while a replica is down', async t => {
  await run(['kill', 'order-3', '--hold'])
  assertShape(t, await run(['restart']), { status: 1, stdout: /^$/, stderr: /while order-3 is down; .*start order-3/ })
  await run(['start', 'order-3'])
})

t.test('a backup taken while the leader dies contains every order acknowledged before it began', async t => {
  const { numbers, stop } = startBuyers(url, 4)

  for (const file of ['backup-1', 'backup-2', 'backup-3']) {
    const lastAcknowledged = Math.max(0, ...numbers)
    const [backup] = await Promise.all([run(['backup', file]), run(['kill', 'leader'])])
    assertShape(t, backup, { status: 0, stderr: /^\d+ orders? backed up to / })

    const { entryCount, trailer } = readBackup(file)
    t.equal(trailer.entries, entryCount)
    t.ok(trailer.orders >= lastAcknowledged)
  }

  t.strictSame(await stop(), [])
})

t.test('the latest order is in the next backup, and can be found by its idempotency key', async t => {
  // The IETF draft for this header puts the key in quotes.
  const headers = { 'idempotency-key': '"8e03978e"' }
  const response = await fetch(`${url}/orders`, { method: 'POST', headers, body: '{"name":"Tux","quantity":1}' })
  const { number } = ((await response.json()) as { data: { number: number } }).data

  assertShape(t, await run(['backup', 'backup-3']), {
    status: 0,
    stderr: new RegExp(`^${number} orders backed up to `),
  })
  assertShape(t, await run(['orders', '--key', '8e03978e', '--json']), {
    status: 0,
    stdout: new RegExp(`"number":${number}\\b`),
  })
  assertShape(t, await run(['orders', '--key', 'none']), {
    status: 1,
    stderr: /no order found with idempotency key none/,
  })
})

t.test('down finishes the requests in progress before it stops the shop', async t => {
  const buyers = startBuyers(url, 16)
  t.hasStrict(await run(['down']), { status: 0, stdout: 'stopped\n' })

  // Closing the port resets the connections that are still being made. Those have sent no request.
  const failures = await buyers.stop()
  t.strictSame(
    failures.filter(failure => !/ connect (ECONNREFUSED|ECONNRESET) /.test(failure)),
    [],
    'every request that was accepted got a response',
  )
  assertShape(t, await run(['status']), { status: 1, stderr: /no shop is running in/ })
})

t.test('restore rejects a damaged backup, and recovers every order from an intact one', async t => {
  const intact = readFileSync(join(directory, 'backup-3'))
  const midpoint = Math.floor(intact.length / 2)
  const damaged = Buffer.from(intact)
  damaged[midpoint] = 0
  writeFileSync(join(directory, 'damaged'), damaged)
  writeFileSync(join(directory, 'truncated'), intact.subarray(0, midpoint))

  const dataDirectory = join(directory, 'restored')
  const restore = (file: string) => run(['restore', file, '--data', dataDirectory, '--replicas', '1'])
  assertShape(t, await restore('damaged'), { status: 2, stderr: /is damaged: line \d+ is corrupt or out of sequence/ })
  assertShape(t, await restore('truncated'), {
    status: 2,
    stderr: /is incomplete: its end is missing; nothing was restored/,
  })
  assertShape(t, await restore(bazaar), { status: 2, stderr: /is not a Bazaar backup/ })
  t.notOk(existsSync(join(dataDirectory, 'order-1')))

  const orderCount = readBackup('backup-3').trailer.orders
  const restored = await restore('backup-3')
  t.equal(restored.status, 0)
  t.match(restored.stdout, `restored ${orderCount} orders (latest: `)
  assertShape(t, await restore('backup-3'), { status: 2, stderr: /already contains a shop/ })

  const restoredURL = findReadyURL(await run(['up', '-d', '--data', dataDirectory, '--replicas', '1']))
  t.teardown(() => run(['down', '--data', dataDirectory]))
  const nextNumber = Number(/the next order gets number (\d+)/.exec(restored.stdout)?.[1])
  t.ok(nextNumber > orderCount + 1000, 'numbers that may have been issued after the backup are skipped')
  t.equal(await buyOneUnit(restoredURL), nextNumber)

  for (const number of [1, Math.floor(orderCount / 2), orderCount]) {
    t.equal((await fetch(`${restoredURL}/orders/${number}`)).status, 200, `order ${number}`)
  }
})
