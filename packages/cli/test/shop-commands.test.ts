import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { maxOrdersPerPage } from '@bazaar/contract'
import { addToken, readLocalWebhooks, updateLocalWebhooks } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { createShopWithForeignReplica } from '../../../test/support/foreign-replica.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { clockCommand } from '../src/commands/clock.ts'
import { historyCommand } from '../src/commands/history.ts'
import { hooksCommand } from '../src/commands/hooks.ts'
import { loginCommand } from '../src/commands/login.ts'
import { logsCommand } from '../src/commands/logs.ts'
import { ordersCommand } from '../src/commands/orders.ts'
import { killCommand, pauseCommand, performRollingRestart, resumeCommand } from '../src/commands/process-control.ts'
import { productsCommand } from '../src/commands/products.ts'
import { salesCommand } from '../src/commands/sales.ts'
import { tokenCommand } from '../src/commands/token.ts'
import { streamOrdersJson } from '../src/orders/order-export.ts'
import { createFailure, startFakeShop } from './fake-shop.ts'

const createOrder = (number: number, details: object = {}) => ({
  number,
  version: `"${number + 40}"`,
  state: 'placed',
  packed: false,
  createdAt: '2026-12-19T11:05:00.000Z',
  lines: [{ name: 'MUG', price: 8.1, quantity: 3, returned: 1 }],
  total: 24.3,
  buyer: { name: 'Ana', address: { line1: 'Elm 1' } },
  ...details,
})
const createOrders = (length: number) => Array.from({ length }, (_, index) => createOrder(index + 1))
const readRows = (path: string) => readFileSync(path, 'utf8').trim().split('\r\n').slice(1)

function startShopWithOrders(t: Test, orders: ReturnType<typeof createOrder>[]) {
  const listPage = ({ after, before, limit }: Record<string, string>) => {
    const remaining = before
      ? orders.filter(({ number }) => number < Number(before)).toReversed()
      : orders.filter(({ number }) => number > Number(after))
    const data = remaining.slice(0, Number(limit))
    return { data, next: remaining.length > data.length ? data.at(-1).number : null }
  }
  const listings = [
    { delivery: 'ship', variants: [{ name: 'MUG' }] },
    { delivery: 'none', variants: [{ name: 'SEAT' }] },
  ]
  return startFakeShop(t, { 'GET /orders': listPage, 'GET /listings': () => ({ data: listings, next: null }) })
}

t.test('orders --labels exports every page of orders, and continues in a second file', async t => {
  const { data, run } = await startShopWithOrders(t, createOrders(maxOrdersPerPage + 1))

  t.strictSame(await run(ordersCommand, '--to-pack', '--labels', `${data}/labels.csv`), [
    `exported 1,000 orders to ${data}/labels.csv`,
    `exported 1 order to ${data}/labels-2.csv`,
  ])
  t.strictSame(readRows(`${data}/labels-2.csv`), ['1001,Ana,Elm 1,,,,,,,,'])
})

t.test('orders --labels says which orders it left out, and why', async t => {
  const { data, run } = await startShopWithOrders(t, [
    createOrder(3, { payment: { dispute: {} } }),
    createOrder(4, { payment: { delivery: { isPickup: true } } }),
    createOrder(5, { buyer: undefined }),
    createOrder(6, { buyer: { address: null } }),
  ])

  t.strictSame(await run(ordersCommand, '--to-pack', '--labels', `${data}/labels.csv`), [
    `exported 0 orders to ${data}/labels.csv`,
    'left out 1 order (on hold: disputed): 3',
    'left out 1 order (pickup): 4',
    'left out 2 orders (no address): 5, 6',
  ])
})

t.test('orders --labels leaves out an order that has only items without shipping left', async t => {
  const seat = { name: 'SEAT', price: 20, quantity: 1, returned: 0 }
  const mug = { ...seat, name: 'MUG' }
  const { data, run } = await startShopWithOrders(t, [
    createOrder(1, { lines: [seat, mug] }),
    createOrder(2, { lines: [seat, { ...mug, returned: 1 }] }),
  ])

  t.strictSame(await run(ordersCommand, '--to-pack', '--labels', `${data}/labels.csv`), [
    `exported 1 order to ${data}/labels.csv`,
    'left out 1 order (nothing to ship): 2',
  ])
})

t.test('orders lists the newest 50 with the oldest first, but --csv exports all to a private file', async t => {
  const { data, run } = await startShopWithOrders(t, createOrders(51))

  const [headings, ...rows] = await run(ordersCommand)
  t.equal(headings, 'number | time (Pacific/Auckland) | buyer | state | total | products')
  t.strictSame([rows.length, rows[0]], [50, '2 | 2026-12-20 00:05:00 | Ana | placed | 24.30 | 3 MUG (1 returned)'])

  await run(ordersCommand, '--csv', `${data}/orders.csv`)
  const exported = readRows(`${data}/orders.csv`)
  t.equal(exported.length, 51)
  t.equal(exported[0], '1,2026-12-20 00:05:00,placed,buy,MUG,3,8.1,24.3,1,,,false,,Pacific/Auckland')
  t.equal(statSync(`${data}/orders.csv`).mode & 0o777, 0o600)
})

t.test('an export of several pages has every order once, oldest first, whichever way it pages', async t => {
  const orders = createOrders(2 * maxOrdersPerPage + 5)
  const { data, run } = await startShopWithOrders(t, orders)

  for (const [options, expected] of [
    ['--after 0', orders],
    ['--search ana', orders],
    ['--before 2004 --limit 2001', orders.slice(2, 2003)],
  ] as const) {
    await run(ordersCommand, '--csv', `${data}/orders.csv`, ...options.split(' '))
    const numbers = readRows(`${data}/orders.csv`).map(row => Number(row.split(',')[0]))
    t.equal(numbers.join(), expected.map(({ number }) => number).join(), options)
  }
})

t.test('orders --json is one array, also if a page is empty', async t => {
  const print = async (...pages: object[][]) => (await Array.fromAsync(streamOrdersJson(pages as never))).join('')
  t.equal(await print([]), '[]\n')
  t.equal(await print([], [{ a: 1 }, { a: 2 }], [], [{ a: 3 }]), '[{"a":1},{"a":2},{"a":3}]\n')
})

t.test('orders --csv writes each page before it reads the next, and a failure keeps the previous file', async t => {
  let rowsBeforeFailure: string[] = []
  const { data, run } = await startFakeShop(t, {
    'GET /orders': ({ after }) => {
      if (after === '0') return { data: createOrders(2), next: 2 }
      rowsBeforeFailure = existsSync(`${file}.partial`) ? readRows(`${file}.partial`) : []
      return createFailure(403, 'FORBIDDEN')
    },
  })
  const file = `${data}/orders.csv`
  writeFileSync(file, 'previous')

  await t.rejects(run(ordersCommand, '--csv', file), { reason: 'FORBIDDEN' })
  t.equal(rowsBeforeFailure.length, 2)
  t.strictSame([readFileSync(file, 'utf8'), existsSync(`${file}.partial`)], ['previous', false])
})

t.test('orders --tracking stops reading a file that never ends', async t => {
  const { run } = await startFakeShop(t)
  await t.rejects(run(ordersCommand, '--tracking', '/dev/zero'), {
    message: "can't import /dev/zero: The file is larger than 32 MiB. Export a shorter period.",
  })
})

t.test('orders tells a return from a sale', async t => {
  const { run } = await startShopWithOrders(t, [createOrder(1, { type: 'buy' }), createOrder(2, { type: 'sell' })])
  const rows = await run(ordersCommand)
  t.strictSame(
    rows.map(row => row.split(' | ')[3]),
    ['state', 'placed', 'return'],
  )
})

t.test('orders passes each filter on to the shop', async t => {
  const { requests, run } = await startShopWithOrders(t, [])
  const newest = Number.MAX_SAFE_INTEGER

  for (const [line, query] of [
    ['--after 7 --limit 3', 'after=7&limit=3'],
    ['--before 7 --state held', 'before=7&state=held&limit=50'],
    ['--to-pack', 'after=0&packed=false&limit=50'],
    ['--to-pack --search ana', `before=${newest}&search=ana&packed=false&limit=50`],
  ]) {
    await run(ordersCommand, ...line.split(' '))
    t.strictSame(requests, [`GET /orders?${query}`])
  }

  await t.rejects(run(ordersCommand, '--key', 'k1'), { reason: 'ORDER_NOT_FOUND' })
  t.strictSame(requests, ['GET /orders?key=k1'])
})

t.test('options that contradict each other are rejected before the shop is asked', async t => {
  const { requests, run } = await startFakeShop(t)

  for (const [command, lines] of [
    [ordersCommand, ['--labels -', '--dry-run', '--csv - --json', '--after 1 --search a', '--key k --limit 1']],
    [ordersCommand, ['--to-pack --labels - --csv -', '--tracking a --key k', '--before 0', '--limit 0']],
    [salesCommand, ['--to today', '--day today --from today', '--payments - --json', '--csv - --json']],
    [productsCommand, ['export --low 3', '--low 366', 'export', 'export - --for nobody']],
    [clockCommand, ['--today 2026-12-21 --time-zone UTC']],
  ]) {
    for (const line of lines) await t.rejects(run(command, ...line.split(' ')), { name: 'CommandLineError' }, line)
  }
  t.strictSame(requests, [])
})

t.test('orders --tracking ships only orders that are unchanged, and --dry-run ships none', async t => {
  const { data, writes, output, run } = await startFakeShop(t, {
    'GET /orders': { data: [], next: null },
    'GET /orders/1': { data: createOrder(1) },
    'GET /orders/2': { data: createOrder(2, { packed: true }) },
    'GET /orders/3': { data: createOrder(3, { packed: true, tracking: { number: 'A3' } }) },
    'GET /orders/4': { data: createOrder(4) },
    'PATCH /orders/1': { data: {} },
    'PATCH /orders/2': { data: {} },
    'PATCH /orders/4': createFailure(412, 'CHANGED'),
  })
  const file = `${data}/tracking.csv`
  writeFileSync(file, 'Order,Tracking,Carrier\n1,A1,DHL\n2,A2,DHL\n3,A3,DHL\n4,A4,DHL\n')

  t.strictSame(await run(ordersCommand, '--tracking', file, '--dry-run'), [
    'row | result',
    '2 | order 1: DHL A1',
    '3 | order 2: DHL A2',
    '4 | the order already has this tracking number',
    '5 | order 4: DHL A4',
    'would update 3 orders',
  ])
  t.strictSame(writes, [])

  await t.rejects(run(ordersCommand, '--tracking', file), { message: 'skipped 1 row' })
  t.strictSame(writes.slice(0, 2), [
    { route: 'PATCH /orders/1', body: { packed: true, tracking: { carrier: 'DHL', number: 'A1' } }, ifMatch: '"41"' },
    { route: 'PATCH /orders/2', body: { tracking: { carrier: 'DHL', number: 'A2' } }, ifMatch: '"42"' },
  ])
  t.equal(output.at(-1), 'updated 2 orders')
})

const sales = {
  data: [{ name: 'MUG', title: '=Mug', sold: 3, returned: 1, total: 24.3, refund: 8.1, taxCode: 'txcd_99999999' }],
  ...{ total: 24.3, refund: 8.1, charged: 31.3, refunded: 6, chargedBack: 0, tax: 1.5, currency: 'EUR' },
  ...{ extras: [{ title: 'Post', total: 5 }], otherExtras: 2 },
}

t.test("sales takes today and yesterday from the shop's time zone", async t => {
  const { requests, run } = await startFakeShop(t, { 'GET /sales': query => ({ ...sales, ...query }) })

  for (const [line, query] of [
    ['--json', 'from=2026-12-20&to=2026-12-20'],
    ['--day today', 'from=2026-12-21&to=2026-12-21'],
    ['--from 2026-12-01', 'from=2026-12-01&to=2026-12-21'],
    ['--from 2026-12-01 --to yesterday', 'from=2026-12-01&to=2026-12-20'],
  ]) {
    await run(salesCommand, ...line.split(' '))
    t.strictSame(requests, [`GET /sales?${query}`])
  }
})

t.test("sales shows products, adjustments, and the totals that aren't zero, in a table or a CSV file", async t => {
  const { data, run } = await startFakeShop(t, { 'GET /sales': query => ({ ...sales, ...query }) })

  t.strictSame(await run(salesCommand, '--from', 'yesterday'), [
    'sold from 2026-12-20 to 2026-12-21: charged 31.30, refunded 6.00, tax 1.50',
    'product | sold | returned | total EUR | value of returns',
    '=Mug | 3 | 1 | 24.30 | 8.10',
    'product total | 24.30 | 8.10',
    'Post | 5.00',
    'other extras | 2.00',
  ])

  await run(salesCommand, '--csv', `${data}/sales.csv`)
  t.strictSame(readRows(`${data}/sales.csv`), [
    "MUG,'=Mug,3,1,24.3,8.1,txcd_99999999,0",
    ',Post,,,5,,,',
    ',other extras,,,2,,,',
    ',other refunds and chargebacks,,,,-2.1,,',
  ])
})

t.test("after a day without sales, sales points to today's", async t => {
  const nothing = { data: [], total: 0, refund: 0 }
  const { run } = await startFakeShop(t, {
    'GET /sales': query => ({ ...(query.from === '2026-12-21' ? sales : nothing), ...query }),
  })

  assertShape(t, await run(salesCommand), [
    'nothing was sold on 2026-12-20',
    /^that was yesterday; .* sales --day today/,
  ])
  t.strictSame(await run(salesCommand, '--day', 'yesterday'), ['nothing was sold on 2026-12-20'])
})

t.test('sales --payments exports every day of the range to a private file', async t => {
  const { data, run } = await startFakeShop(t, {
    'GET /sales': ({ from, payments }) => ({
      data: [],
      payments: payments && [{ at: `${from}T01:00:00.000Z`, order: 7, lines: [], extras: [], amount: 5 }],
    }),
  })
  const file = `${data}/payments.csv`
  await run(salesCommand, '--from', '2026-11-30', '--to', '2026-12-02', '--payments', file)

  t.strictSame(
    readRows(file).map(row => row.split(',')[0]),
    ['2026-11-30 14:00:00', '2026-12-01 14:00:00', '2026-12-02 14:00:00'],
  )
  t.equal(statSync(file).mode & 0o777, 0o600)
})

t.test('sales --payments leaves a time or a mistyped date to the shop, in one request', async t => {
  const { data, requests, run } = await startFakeShop(t, { 'GET /sales': { data: [], payments: [] } })

  for (const [from, to] of [
    ['2026-12-19T18:00Z', '2026-12-21'],
    ['2026-12-19', '2026-12-20T06:00Z'],
    ['31.12.2025', '2026-12-21'],
    ['2026-02-27', '2026-02-30'],
  ]) {
    await run(salesCommand, '--from', from, '--to', to, '--payments', `${data}/payments.csv`)
    t.strictSame(requests.map(decodeURIComponent), [`GET /sales?from=${from}&to=${to}&payments=true`])
  }
})

t.test('an export with --dry-run is rejected before it writes anything', async t => {
  const { data, requests, run } = await startFakeShop(t)

  await t.rejects(run(productsCommand, 'export', `${data}/products.csv`, '--dry-run'), {
    name: 'CommandLineError',
    message: '--dry-run cannot be used with export',
  })
  t.strictSame(requests, [])
})

t.test('token list shows that a token named constructor was never used', async t => {
  const { data, run } = await startFakeShop(t)
  await addToken(data, 'constructor', ['read'])

  t.equal((await run(tokenCommand, 'list')).at(-1), 'constructor | read | 2026-12-20 | never')
})

t.test('products --low lists the products of every page that last at most that many days', async t => {
  const firstPage = [
    { name: 'MUG', title: 'Mug', quantity: 6 },
    { name: 'PEN', quantity: 8 },
    { name: 'R&B', quantity: 1 },
  ]
  // Each of these has sold two units a day for two weeks.
  const sold = ['MUG', 'PEN', 'TEE'].map(name => ({ name, sold: 2 * 14 }))
  const { requests, run } = await startFakeShop(t, {
    'GET /sales': { data: sold },
    'GET /products': ({ after }) =>
      after === 'R&B'
        ? { data: [{ name: 'TEE', quantity: 0 }], next: null }
        : { data: firstPage, next: after ? null : 'R&B' },
  })

  t.strictSame(await run(productsCommand, '--low', '3'), [
    'product | title | free | days left',
    'TEE | 0 | sold out',
    'MUG | Mug | 6 | 3',
  ])
  t.equal(requests[0], 'GET /sales?from=2026-12-07&to=2026-12-21')
})

t.test('history passes on its limit, and signs each change', async t => {
  const changes = [
    { at: '2026-12-19T11:05:09.500Z', what: 'stocked', change: 4, quantity: 9, by: 'ana', reason: 'Delivery' },
    { at: null, what: 'sold', change: -2, quantity: 5, price: 8.1, order: 7 },
  ]
  const { requests, run } = await startFakeShop(t, { 'GET /products/a%2Fb/history': { data: changes } })

  t.strictSame(await run(historyCommand, 'a/b', '--limit', '2'), [
    'time (UTC) | what | change | stock | price | order | who | why',
    '2026-12-19 11:05:09 | stocked | +4 | 9 | ana | Delivery',
    '– | sold | -2 | 5 | 8.1 | 7',
  ])
  t.strictSame(requests, ['GET /products/a%2Fb/history?limit=2'])
})

t.test("clock shows the shop's date, and changes only what its option names", async t => {
  const { writes, run } = await startFakeShop(t, { 'PUT /clock': { data: {} } })

  t.strictSame(await run(clockCommand), ['today is 2026-12-21 in Pacific/Auckland', 'no order is dated in the future'])
  t.strictSame(writes, [])
  await run(clockCommand, '--time-zone', 'Asia/Tokyo')
  t.strictSame(writes[0].body, { timeZone: 'Asia/Tokyo' })
  await run(clockCommand, '--today', '2026-12-21')
  t.strictSame(writes[0].body, { today: '2026-12-21' })
})

t.test("login --url keeps the URL's path, and explains a rejected token", async t => {
  const { url, run } = await startFakeShop(t, {
    'POST /north/invitations': { data: { code: 'c0de' } },
    'GET /north/page/shop': { data: {} },
    'POST /south/invitations': createFailure(403, 'FORBIDDEN'),
  })

  t.equal((await run(loginCommand, '--url', `${url}/north/`)).at(-1), `${url}/north/shop#code=c0de`)
  await t.rejects(run(loginCommand, '--url', `${url}/south`), /ADMIN_TOKEN isn't the owner's token/)
})

t.test('kill and pause pass on their action and --hold, and name the process that was meant', async t => {
  const routes = ['kill', 'pause'].map(action => [`POST /processes/leader/${action}`, { name: 'order-2' }])
  const { requests, run } = await startFakeShop(t, Object.fromEntries(routes))

  for (const [command, flags, action, message] of [
    [killCommand, [], 'kill', /^order-2 killed$/],
    [killCommand, ['--hold'], 'kill?hold', /^order-2 killed; .* start order-2 --data/],
    [pauseCommand, [], 'pause', /^order-2 paused$/],
  ]) {
    assertShape(t, await run(command, 'leader', ...flags), [message])
    t.strictSame(requests, [`POST /processes/leader/${action}`])
  }
})

t.test('resume leader resumes the paused replica, unless there are none or several', async t => {
  let paused = ['order-2', 'catalog-1']
  const describe = (name: string) => ({ name, state: paused.includes(name) ? 'paused' : 'up' })
  const { run } = await startFakeShop(t, {
    'GET /status': () => ({
      leader: 'order-1',
      processes: ['order-1', 'order-2', 'order-3', 'catalog-1'].map(describe),
    }),
    'POST /processes/order-2/resume': { name: 'order-2' },
  })
  t.strictSame(await run(resumeCommand, 'leader'), ['order-2 resumed'])

  paused = ['order-2', 'order-3']
  await t.rejects(run(resumeCommand, 'leader'), { reason: 'WRONG_STATE', message: /choose one of order-2, order-3$/ })
  t.strictSame(await run(resumeCommand, 'order-2'), ['order-2 resumed'])

  paused = []
  await t.rejects(run(resumeCommand, 'leader'), { reason: 'WRONG_STATE', message: 'no replica is paused' })
})

t.test('a rolling restart takes the leader after its followers, and none while a replica is down', async t => {
  t.capture(console, 'log')
  const processes = ['frontend-1', 'order-1', 'order-2', 'order-3'].map(name => ({ name, state: 'up', commitIndex: 5 }))
  const restart = t.captureFn(async (name: string) => name)
  const cluster = { status: async () => ({ data: '/shop', leader: 'order-2', processes }), restart } as never

  await performRollingRestart(cluster)
  processes[3].state = 'down'
  await t.rejects(performRollingRestart(cluster), /can't restart while order-3 is down/)
  t.strictSame(restart.args().flat(), ['order-1', 'order-3', 'order-2', 'frontend-1'])
})

t.test('a rolling restart takes no replica while one stays out, because the shop would close', async t => {
  const data = await createShopWithForeignReplica()
  const processes = ['up', 'up', 'starting'].map((state, at) => ({ name: `order-${at + 1}`, state }))
  const restart = async (name: string) => Promise.reject(new Error(`${name} was restarted`))
  const cluster = { status: async () => ({ data, leader: 'order-2', processes }), restart } as never

  await t.rejects(performRollingRestart(cluster), { message: /^can't restart while order-3 stays out, .* move / })
})

t.test('logs merges the processes by time, keeps a stack trace together, and shows the last 16 KiB', async t => {
  const { data, run } = await startFakeShop(t)
  const at = (second: number) => `2026-12-20T12:00:0${second}.000Z`
  mkdirSync(`${data}/logs`)
  writeFileSync(`${data}/logs/a.log`, `${at(2)} crash\nits stack\n`)
  writeFileSync(`${data}/logs/up.log`, `${at(1)} first\n${at(3)} last\nunfinished`)

  t.strictSame(await run(logsCommand), [
    `up | ${at(1)} first`,
    `a | ${at(2)} crash`,
    'a | its stack',
    `up | ${at(3)} last`,
  ])

  const kept = `${'x'.repeat(16 * 1024 - 1)}\n`
  writeFileSync(`${data}/logs/up.log`, `y${kept}`)
  t.strictSame(await run(logsCommand, 'up'), [`…${kept.trim()}`])
})

async function startShopForWebhooks(t: Test) {
  const shop = await startFakeShop(t, { 'GET /events/orders': { data: [], next: 41 } })
  // Otherwise, each command would wait for a frontend to share its change.
  await updateLocalWebhooks(shop.data, local => Object.assign(local, { isSharingDelayed: true }))
  return shop
}

t.test('a webhook starts at the current position or at --after, and is listed without its password', async t => {
  const { data, url, run } = await startShopForWebhooks(t)

  await t.rejects(run(hooksCommand, 'add', `${url}/a`), /private network address/)
  const [secret] = await run(hooksCommand, 'add', `${url.replace('//', '//user:password@')}/a`, '--yes')
  await run(hooksCommand, 'add', `${url}/b`, '--yes', '--after', '0')
  await t.rejects(run(hooksCommand, 'add', `${url}/a`, '--yes'), /already exists/)

  t.strictSame(await run(hooksCommand), [`${url}/a: sent up to position 41`, `${url}/b: sent up to position 0`])
  t.hasStrict((await readLocalWebhooks(data)).webhooks[0], { secret, mayBeInside: true })
})

t.test('a stopped webhook resumes at --after in a new edition, and only the named one is removed', async t => {
  const { data, url, run } = await startShopForWebhooks(t)
  for (const path of ['a', 'b']) await run(hooksCommand, 'add', `${url}/${path}`, '--yes')
  const stuck = { position: 42, order: 7, since: 0, attempts: 3, reason: 'answered 410', isStopped: true }
  const { edition } = await updateLocalWebhooks(data, ({ webhooks }) => ({ ...Object.assign(webhooks[1], { stuck }) }))

  t.equal(
    (await run(hooksCommand))[1],
    `${url}/b: stopped at position 42 (order 7) since 1970-01-01T00:00:00.000Z; attempt 3: answered 410`,
  )
  await run(hooksCommand, 'resume', `${url}/b`, '--after', '45')
  await run(hooksCommand, 'remove', `${url}/a`)

  t.strictSame(await run(hooksCommand), [`${url}/b: sent up to position 45`])
  t.not((await readLocalWebhooks(data)).webhooks[0].edition, edition)
})

t.test("resuming or removing a webhook warns if the other servers don't know of it yet", async t => {
  const { data, url, run } = await startShopForWebhooks(t)
  const warning =
    'bazaar: the change applies on this server now, and will be shared with any others later, ' +
    'as soon as the shop can save it'
  const markAsShared = () => updateLocalWebhooks(data, ({ webhooks }) => Object.assign(webhooks[0], { isShared: true }))

  await run(hooksCommand, 'add', url, '--yes')
  await markAsShared()
  t.strictSame(await run(hooksCommand, 'resume', url), ['resuming after position 41', warning])
  t.strictSame(await run(hooksCommand, 'remove', url), ['removed after position 41', warning])

  await run(hooksCommand, 'add', url, '--yes')
  await updateLocalWebhooks(data, local => Object.assign(local, { isSharingDelayed: false }))
  const resuming = run(hooksCommand, 'resume', url)
  await waitFor('the change', async () => (await readLocalWebhooks(data)).webhooks[0].resumedAt !== undefined)
  await markAsShared()
  t.strictSame(await resuming, ['resuming after position 41'])
})

t.test('a shop has at most 16 webhooks', async t => {
  const { data, url, run } = await startShopForWebhooks(t)
  await run(hooksCommand, 'add', `${url}/1`, '--yes')
  await updateLocalWebhooks(data, ({ webhooks }) => {
    for (let count = 2; count <= 15; count++)
      webhooks.push({ ...webhooks[0], id: `id-${count}`, url: `${url}/${count}` })
  })

  await run(hooksCommand, 'add', `${url}/16`, '--yes')
  await t.rejects(run(hooksCommand, 'add', `${url}/17`, '--yes'), /at most 16 webhooks/)
})

t.test('hooks resume confirms a paused shop only if it has no online store', async t => {
  const store = { state: 'open' }
  const { writes, run } = await startFakeShop(t, {
    'GET /cluster': { data: { frontend: { isPaused: true } } },
    'GET /store': { data: store },
    'PUT /store': { data: {} },
  })

  await t.rejects(run(hooksCommand, 'resume'), /confirm that in the admin/)
  t.strictSame(writes, [])
  store.state = 'none'
  await run(hooksCommand, 'resume')
  t.hasStrict(writes, [{ route: 'PUT /store', body: { oldIsGone: true } }])
})

t.test("a rolling restart stops at a replica that can't connect to the database, and says why", async t => {
  const processes = ['order-1', 'order-2'].map(name => ({ name, state: 'up', commitIndex: 5, leader: 'order-2' }))
  const restart = t.captureFn(async (name: string) => {
    Object.assign(processes[0], { leader: null, trouble: 'the database has two primaries' })
    return name
  })
  const cluster = { status: async () => ({ data: '/shop', leader: 'order-2', processes }), restart } as never
  let nowMs = 0
  t.capture(performance, 'now', () => (nowMs += 60_000))

  await t.rejects(performRollingRestart(cluster), {
    message: 'order-1 has not caught up within 60 s: the database has two primaries',
  })
  t.strictSame(restart.args().flat(), ['order-1'])
})
