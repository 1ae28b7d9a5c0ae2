import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { buyOneUnit, startBuyers } from '../support/buyers.ts'

/** A shop as its owner looks after it: started in the background, restarted and copied while it sells, stopped. */
const bazaar = fileURLToPath(new URL('../../bin/bazaar', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'bazaar look '))
const env = { ...process.env, NODE_OPTIONS: '', ADMIN_TOKEN: '', BAZAAR_DATA: join(folder, 'shop'), BAZAAR_PORT: '0' }

interface Outcome {
  status: number
  stdout: string
  stderr: string
}

function run(words: string[], variables: Record<string, string> = {}): Promise<Outcome> {
  return new Promise(resolve => {
    execFile(bazaar, words, { cwd: folder, env: { ...env, ...variables } }, (error, stdout, stderr) => {
      resolve({ status: error === null ? 0 : Number(error.code), stdout, stderr })
    })
  })
}

const urlIn = ({ stdout }: Outcome): string => /^ready (\S+)$/m.exec(stdout)?.[1] ?? ''

const up = await run(['up', '-d', '--stock', '1000000'])
const url = urlIn(up)

t.teardown(async () => {
  await run(['down'])
  rmSync(folder, { recursive: true })
})

t.test('a shop in the background is told apart from one that does not start', async t => {
  t.match(up, { status: 0, stdout: /\n {2}stop: {2}\S*\/bin\/bazaar down --data '.*shop'\n$/ })
  t.ok((await buyOneUnit(url)) > 0)
  t.match(await run(['up', '-d']), { status: 1, stdout: /a cluster runs on .* already/ })
  t.match(await run(['up'], { BAZAAR_REPLICAS: '2' }), { status: 2, stderr: /--replicas must be/ })
  t.match(await run(['logs', 'up']), { status: 0, stdout: /ready http/ })
  t.match(await run(['logs', 'nobody']), { status: 2, stderr: /one of catalog-1, frontend-1, order-1/ })
  t.match(await run(['help', 'backup']), { status: 0, stdout: /^Copies all orders/ })
})

t.test(
  'every process is restarted while clients order, and none of them notices, though a replica was paused',
  async t => {
    t.match(await run(['pause', 'leader']), { status: 0 })
    const { numbers, stop } = startBuyers(url, 10)
    const { status, stdout } = await run(['restart'])
    t.strictSame(await stop(), [])
    t.equal(status, 0)
    t.match(stdout, /^(order-\d restarted\n){3}catalog-1 restarted\nfrontend-1 restarted\n$/)
    t.equal(new Set(numbers).size, numbers.length, `${numbers.length} orders`)
  },
)

t.test('a restart does not begin while a replica is down', async t => {
  await run(['kill', 'order-3', '--hold'])
  t.match(await run(['restart']), { status: 1, stdout: /^$/, stderr: /while order-3 is down: .*start order-3/ })
  await run(['start', 'order-3'])
})

t.test('a copy that is made while the leader dies has every order that was acknowledged before', async t => {
  const { numbers, stop } = startBuyers(url, 10)
  for (let copy = 1; copy <= 3; copy++) {
    const before = Math.max(0, ...numbers)
    const [made] = await Promise.all([run(['backup', `copy-${copy}`]), run(['kill', 'leader'])])
    t.match(made, { status: 0, stderr: /^\d+ orders are in / })

    const lines = readFileSync(join(folder, `copy-${copy}`), 'utf8')
      .trimEnd()
      .split('\n')
    t.match(JSON.parse(lines.at(-1) as string), { copy: { entries: lines.length - 1 } })
    t.ok(JSON.parse(lines.at(-1) as string).copy.orders >= before)
  }

  t.strictSame(await stop(), [])
  // As the standard for these keys writes them.
  const headers = { 'idempotency-key': '"8e03978e"' }
  const last = await fetch(`${url}/orders`, { method: 'POST', headers, body: '{"name":"Tux","quantity":1}' })
  const { number } = ((await last.json()) as { data: { number: number } }).data
  t.match(await run(['backup', 'copy-3']), { status: 0, stderr: new RegExp(`^${number} orders are in `) })
  t.match(await run(['orders', '--key', '8e03978e', '--json']), {
    status: 0,
    stdout: new RegExp(`"number":${number}\\b`),
  })
  t.match(await run(['orders', '--key', 'none']), { status: 1, stderr: /no order was made with the key none/ })

  const customers = startBuyers(url, 16)
  t.match(await run(['down']), { status: 0, stdout: 'stopped\n' })
  const failures = await customers.stop()
  t.strictSame(
    failures.filter(failure => !failure.includes('ECONNREFUSED')),
    [],
    'who came before the end has an answer',
  )
  t.match(await run(['status']), { status: 1, stderr: /nothing runs on/ })
})

t.test('a shop is made of a copy, with every order, and not of a damaged one', async t => {
  const whole = readFileSync(join(folder, 'copy-3'))
  const damaged = Buffer.from(whole)
  damaged[whole.length >> 1] = 0
  writeFileSync(join(folder, 'damaged'), damaged)
  writeFileSync(join(folder, 'cut'), whole.subarray(0, whole.length >> 1))

  const data = join(folder, 'restored')
  for (const [file, why] of [
    ['damaged', /is damaged: line \d+ is not/],
    ['cut', /is not whole: its end is missing; nothing was restored/],
    [bazaar, /is no copy of a shop/],
  ] as const) {
    t.match(await run(['restore', file, '--data', data]), { status: 2, stderr: why })
  }

  t.notOk(existsSync(join(data, 'order-1')))
  const { copy } = JSON.parse(whole.toString('latin1').trimEnd().split('\n').at(-1) as string)
  const restored = await run(['restore', 'copy-3', '--data', data])
  t.match(restored, { status: 0, stdout: `restored ${copy.orders} orders, the last of ` })
  t.match(await run(['restore', 'copy-3', '--data', data]), { status: 2, stderr: /has a shop already/ })

  const again = urlIn(await run(['up', '-d', '--data', data]))
  t.teardown(() => run(['down', '--data', data]))
  const next = Number(/the next order gets number (\d+)/.exec(restored.stdout)?.[1])
  t.ok(next > copy.orders + 1000, 'customers may have the numbers between')
  t.equal(await buyOneUnit(again), next)

  for (const number of [1, copy.orders >> 1, copy.orders]) {
    t.equal((await fetch(`${again}/orders/${number}`)).status, 200, `order ${number}`)
  }
})
