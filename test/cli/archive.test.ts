import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { FakeClockShop } from '../support/fake-clock-shop.ts'

const shop = new FakeClockShop(t, '2026-12-01T12:00Z', { BAZAAR_REPLICAS: '1' })

const lines = [
  { name: 'Tux', quantity: 2 },
  { name: 'Fox', quantity: 1 },
]

const extras = [{ title: 'Shipping', price: 4.9 }]
const get = async (path: string) => JSON.parse((await shop.request('GET', path)).text)

async function change(number: number, body: object): Promise<number> {
  const { status, text } = await shop.request('PATCH', `/orders/${number}`, body)
  if (status !== 200) throw new Error(text)
  return number
}

await shop.up('--time-zone', 'Europe/Berlin', '--orders', 'token')
await shop.request('PUT', '/products/Ticket', { price: 25, quantity: 10, perCustomer: 2 })
await shop.request('PUT', '/products/Rare', { price: 0.1, quantity: 0 })
const ticket = await shop.buy('ticket', { lines: [{ name: 'Ticket', quantity: 2 }], customer: 'c1' })

const finished = [
  ticket,
  await shop.buy('plain'),
  await shop.buy('bought-back', { name: 'Rare', quantity: 3, type: 'sell' }),
  await change(await shop.buy('packed', { lines, extras, packed: false }), { packed: true }),
  await change(await shop.buy('never-paid', { lines, hold: 600 }), { state: 'cancelled' }),
]

const toPack = await shop.buy('to-pack', { lines: [{ name: 'Rare', quantity: 3 }], packed: false, reference: 'WEB-1' })
finished.push(await shop.buy('between'))
await shop.request('POST', '/products/Tux/stock', { quantity: 50 })
const owed = await change(await shop.buy('owed', { lines, extras }), { state: 'cancelled' })

const comesBack = await change(await shop.buy('comes-back', { lines, extras, data: { note: 'blue' } }), {
  refunded: 1.01,
})

const cancelledLater = await shop.buy('cancelled-later')

// A clock that was ahead has dated this order in the new year, but the owner has set that right.
shop.setClock('2028-01-01T12:00Z')
finished.push(await shop.buy('ahead'))
shop.setClock('2026-12-30T12:00Z')
await shop.runOrThrow('clock', '--today', '2026-12-30')
const held = await shop.buy('held', { lines, hold: 2_592_000 })
const paidLater = await shop.buy('paid-later', { lines, extras, hold: 2_592_000 })
shop.setClock('2026-12-31T22:58Z')
finished.push(await shop.buy('before-midnight-in-Berlin'))
shop.setClock('2026-12-31T23:01Z')
const afterMidnight = await shop.buy('after-midnight-in-Berlin')
await change(paidLater, { state: 'placed' })
await shop.request('PUT', '/products/Tux', { price: 19.99 })
shop.setClock('2027-01-03T12:00Z')
await change(comesBack, { lines: [{ name: 'Tux', returned: 1 }] })
await change(comesBack, { refunded: 27 })
await change(cancelledLater, { state: 'cancelled' })
const recent = await shop.buy('recent')
const staying = [toPack, owed, comesBack, cancelledLater, held, paidLater, afterMidnight, recent]

/** All that must be the same in the old shop and in the new one. */
async function facts() {
  const days = ['from=2027-01-01', 'from=2027-01-03', 'from=2027-01-01&to=2027-01-31']
  const orders = await Promise.all(staying.map(number => get(`/orders/${number}`)))
  const lists = await Promise.all(
    ['packed=false', 'owed=true', 'state=held', 'reference=WEB-1'].map(query => get(`/orders?${query}`)),
  )

  return {
    sales: await Promise.all(days.map(span => get(`/sales?${span}${span.includes('to=') ? '' : '&payments'}`))),
    products: await get('/products'),
    orders: orders.map(({ data: { version: _, ...order } }) => order),
    lists: lists.map(({ data }) => data.map(({ number }: { number: number }) => number)),
  }
}

/** The ids and the numbers of the events about orders after a position, up to the most recent order. */
async function eventsAfter(position: number): Promise<string[]> {
  const response = await fetch(`${shop.url}/events?orders&after=${position}`, {
    headers: { authorization: `Bearer ${shop.adminToken}` },
  })
  let heard = ''

  for await (const text of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    heard += text
    if (heard.includes(`"number":${recent},`)) break
  }

  return Array.from(
    heard.matchAll(/^id: (\d+)\nevent: order\ndata: \{"number":(\d+)/gm),
    ([, id, number]) => `${id} ${number}`,
  )
}

t.test('no order is put away that counts for a limit, and a wrong day changes nothing', async t => {
  await shop.runOrThrow('backup', 'limited.copy')
  const refusals = {
    '2027-01-01': new RegExp(`order ${ticket} counts for the limit for each customer of Ticket`),
    '2027-01-04': /--since must be today or earlier/,
    '2027-02-30': /--since needs a day such as/,
  }

  for (const [day, stderr] of Object.entries(refusals)) {
    t.match(await shop.run('restore', 'limited.copy', '--since', day, '--data', 'refused'), { status: 2, stderr })
  }

  t.notOk(existsSync(join(shop.directory, 'refused/order-1')))
  await shop.request('PUT', '/products/Ticket', { price: 25, perCustomer: null })
})

t.test('by the steps in the documents, finished orders are put away, and all else stays to the cent', async t => {
  const [before, events, december] = [
    await facts(),
    await eventsAfter(0),
    await get('/sales?from=2026-12-01&to=2026-12-31'),
  ]
  const said = await shop.runDocCommands('docs/operate.md', '**To put old orders away,**', {
    '2026-01-01': '2027-01-01',
  })
  t.match(said, `restored ${staying.length} orders`)
  t.match(said, `put away: ${finished.length};`)
  t.strictSame(await facts(), before)
  t.equal(before.sales[2].refunded, 25.99, 'only what was given back in the new year')
  t.match(await get('/sales?from=2026-12-01&to=2026-12-31'), { charged: 0 }, 'no part of the old sales is shown')

  for (const number of finished) {
    const error = { reason: 'ORDER_NOT_FOUND', message: /finished before 2027-01-01 were put away/ }
    t.match(await shop.request('GET', `/orders/${number}`), { status: 404, error })
  }

  const newYear = events.findIndex(event => event.endsWith(` ${afterMidnight}`))
  t.strictSame(
    await eventsAfter(Number.parseInt(events[newYear] ?? '', 10)),
    events.slice(newYear + 1),
    'readers of events go on',
  )
  t.equal(await shop.buy('recent'), recent, 'a request that comes again makes no second order')
  t.equal(await shop.buy('new'), 1101)

  await change(held, { state: 'placed' })
  await change(toPack, { packed: true })

  await t.test('a second time, the orders of the last 24 hours stay, whatever the day', async t => {
    shop.setClock('2027-01-04T08:00Z')
    await shop.runOrThrow('backup', 'second.copy')
    t.match(
      await shop.runOrThrow('restore', 'second.copy', '--since', '2027-01-04', '--data', 'second'),
      /^restored 7 orders.*put away: 2;/s,
    )
  })

  await t.test('the compressed folder is the old shop, for the books', async t => {
    await shop.runOrThrow('down')
    mkdirSync(join(shop.directory, 'unpacked'))
    await shop.exec('tar', 'xzf', 'books.tar.gz', '-C', 'unpacked')
    shop.dataDirectory = join(shop.directory, 'unpacked/books')
    await shop.up()
    t.strictSame(await get('/sales?from=2026-12-01&to=2026-12-31'), december)
  })
})
