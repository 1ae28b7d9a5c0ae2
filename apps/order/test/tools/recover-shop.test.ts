import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import { beginHistory } from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'

const program = join(import.meta.dirname, '../../src/tools/recover-shop.ts')
const replicas = ['order-1', 'order-2', 'order-3']

function encodeOrder(number: number, name = 'Tux', term = 1): string {
  const event = { type: 'buy', number, name, price: 5, quantity: 1, at: number, key: `key-${number}` } as const
  return encodeLogLine(number + 1, term, encodeLogEvent(event))
}

const product = encodeLogLine(1, 1, encodeLogEvent({ type: 'product', name: 'Tux', price: 5, quantity: 9, key: 'a' }))
const intactLog = product + [1, 2, 3, 4].map(number => encodeOrder(number)).join('')
const unplayableLog = intactLog + encodeOrder(5, 'Nothing')
const damageOrder = (log: string, number: number) => log.replace(`"number":${number},`, '"number":#,')

/** Creates a shop whose replicas have these logs, and have lost their state files. */
function createShop(...logs: string[]) {
  const data = createTempDirectory()
  for (const [at, log] of logs.entries()) {
    mkdirSync(join(data, replicas[at]))
    writeFileSync(join(data, replicas[at], 'log.jsonl'), log)
  }

  const env = { NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE }
  return {
    data,
    recover: (...flags: string[]) =>
      spawnSync(process.execPath, [program, data, '3', ...flags], { env, encoding: 'utf8' }),
    readLogs: () => replicas.map(name => readFileSync(join(data, name, 'log.jsonl'), 'latin1')),
  }
}

t.test("if the longest repaired log can't be replayed, the next best one is used", async t => {
  const shop = createShop(damageOrder(unplayableLog, 1), damageOrder(intactLog, 2), damageOrder(intactLog, 3))
  assertShape(t, shop.recover(), { status: 1, stderr: /the next best log has 4 orders once it is repaired/ })
  assertShape(t, shop.recover('--accept-loss'), {
    status: 0,
    stdout: /order-1: log\.jsonl\.corrupt-\S+, once .* can't be replayed: an entry for Nothing.* log with 4 orders/s,
  })

  for (const log of shop.readLogs()) t.equal(log.slice(0, intactLog.length), intactLog)
})

t.test("an undamaged log that can't be replayed is replaced only with consent, and is kept", async t => {
  const shop = createShop(unplayableLog, intactLog, intactLog)
  assertShape(t, shop.recover(), { status: 1, stderr: /the next best log has 4 orders, .* --accept-loss/ })
  t.strictSame(shop.readLogs(), [unplayableLog, intactLog, intactLog])

  t.equal(shop.recover('--accept-loss').status, 0)
  const [log, ...others] = shop.readLogs()
  t.strictSame(others, [log, log])
  t.notMatch(log, 'Nothing')

  const kept = readdirSync(join(shop.data, 'order-1')).find(name => name.includes('.replaced-'))
  t.equal(readFileSync(join(shop.data, 'order-1', kept), 'latin1'), unplayableLog)
})

t.test("a repaired log in a newer release's format isn't given up", async t => {
  const newer = intactLog + encodeLogLine(6, 1, '"type":"format","version":99')
  const shop = createShop(damageOrder(newer, 1), damageOrder(intactLog, 2), damageOrder(intactLog, 3))
  assertShape(t, shop.recover('--accept-loss'), { status: 1, stderr: /format 99/ })
})

t.test('a log from another history replaces no other log, although its term is higher', async t => {
  const logs = [intactLog, intactLog, product + encodeOrder(1, 'Tux', 500_000)]
  const shop = createShop(...logs)
  await beginHistory(join(shop.data, 'order-3'))

  assertShape(t, shop.recover('--accept-loss'), { status: 1, stderr: /order-3 stays out, .* move \S+order-3 out/ })
  t.strictSame(shop.readLogs(), logs)
})

t.test('a log that ends like another is still checked for damage', async t => {
  const shop = createShop(intactLog, intactLog, damageOrder(intactLog, 2))
  const { status, stdout } = shop.recover()

  t.equal(status, 0)
  t.match(stdout, /^order-1: 4 orders, .*\norder-2: 4 orders, .*\norder-3: an empty log, non-voting; 1 order, /)
  t.strictSame(shop.readLogs(), [intactLog, intactLog, intactLog])
})

t.test('without any log, no file is created', async t => {
  const shop = createShop()
  assertShape(t, shop.recover(), { status: 1, stderr: /nothing can be recovered/ })
  t.strictSame(readdirSync(shop.data), [])
})
