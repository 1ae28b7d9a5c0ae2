import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { FakeClockShop } from '../support/fake-clock-shop.ts'

// The setup below places orders of every kind around New Year 2027. The tests then archive those completed in 2026.

const shop = new FakeClockShop(t, '2026-12-01T12:00Z', { BAZAAR_REPLICAS: '1' })

const lines = [
  { name: 'Tux', quantity: 2 },
  { name: 'Fox', quantity: 1 },
]

const extras = [{ title: 'Shipping', price: 4.9 }]
const get = async (path: string) => JSON.parse((await shop.request('GET', path)).text)

async function updateOrder(number: number, body: object): Promise<number> {
  const { status, text } = await shop.request('PATCH', `/orders/${number}`, body)
  if (status !== 200) throw new Error(text)
  return number
}

await shop.up('--time-zone', 'Europe/Berlin', '--orders', 'token')
// A title makes a sample the owner's product, whose orders count as sales.
for (const { name } of lines) await shop.request('PUT', `/products/${name}`, { title: `Plush ${name}` })
await shop.request('PUT', '/products/Ticket', { price: 25, quantity: 10, perCustomer: 2 })
await shop.request('PUT', '/products/Rare', { price: 0.1, quantity: 0 })

const ticketOrder = await shop.buy('ticket', { lines: [{ name: 'Ticket', quantity: 2 }], customer: 'c1' })

const completed = [
  ticketOrder,
  await shop.buy('plain'),
  await shop.buy('bought-back', { name: 'Rare', quantity: 3, type: 'sell' }),
  await updateOrder(await shop.buy('packed', { lines, extras, packed: false }), { packed: true }),
  await updateOrder(await shop.buy('never-paid', { lines, hold: 600 }), { state: 'cancelled' }),
]

const toShip = await shop.buy('to-pack', { lines: [{ name: 'Rare', quantity: 3 }], packed: false, reference: 'WEB-1' })
completed.push(await shop.buy('between'))
await shop.request('POST', '/products/Tux/stock', { quantity: 50 })
const refundOwed = await updateOrder(await shop.buy('owed', { lines, extras }), { state: 'cancelled' })

const partlyReturned = await updateOrder(await shop.buy('comes-back', { lines, extras, data: { note: 'blue' } }), {
  refunded: 1.01,
})

const canceledLater = await shop.buy('cancelled-later')

// A count finds one vase for orders of five. One order then ships anyway, and the other gives up a unit.
await shop.request('PUT', '/products/Vase', { price: 95, quantity: 6 })
const shippedShort = await shop.buy('shipped-short', { lines: [{ name: 'Vase', quantity: 2 }], packed: false })
const waitingShort = await shop.buy('waiting-short', { lines: [{ name: 'Vase', quantity: 3 }], packed: false })
await shop.countStock('Vase', 1)
completed.push(await updateOrder(shippedShort, { packed: true }))
await updateOrder(waitingShort, { lines: [{ name: 'Vase', returned: 1 }], restock: false })

// This order is misdated because the clock was ahead. The owner then corrects the dates.
shop.setClock('2028-01-01T12:00Z')
completed.push(await shop.buy('ahead'))
shop.setClock('2026-12-30T12:00Z')
await shop.runOrThrow('clock', '--today', '2026-12-30')

const held = await shop.buy('held', { lines, hold: 2_592_000 })
const paidLater = await shop.buy('paid-later', { lines, extras, hold: 2_592_000 })

shop.setClock('2026-12-31T22:58Z')
completed.push(await shop.buy('before-midnight-in-Berlin'))

shop.setClock('2026-12-31T23:01Z')
const afterMidnight = await shop.buy('after-midnight-in-Berlin')
await updateOrder(paidLater, { state: 'placed' })
await shop.request('PUT', '/products/Tux', { price: 19.99 })

shop.setClock('2027-01-03T12:00Z')
await updateOrder(partlyReturned, { lines: [{ name: 'Tux', returned: 1 }] })
await updateOrder(partlyReturned, { refunded: 27 })
await updateOrder(canceledLater, { state: 'cancelled' })
const recent = await shop.buy('recent')

/** The orders that must not be archived, because they are still open or have changed since New Year. */
const retained = [
  toShip,
  refundOwed,
  partlyReturned,
  canceledLater,
  waitingShort,
  held,
  paidLater,
  afterMidnight,
  recent,
]

/** Reads everything that archiving must leave unchanged. */
async function takeSnapshot() {
  const salesQueries = ['from=2027-01-01&payments', 'from=2027-01-03&payments', 'from=2027-01-01&to=2027-01-31']
  const listQueries = ['packed=false', 'owed=true', 'state=held', 'reference=WEB-1']
  const orders = await Promise.all(retained.map(number => get(`/orders/${number}`)))
  const lists = await Promise.all(listQueries.map(query => get(`/orders?${query}`)))

  return {
    sales: await Promise.all(salesQueries.map(query => get(`/sales?${query}`))),
    // Archiving merges the old counts and adjustments, so their numbers change.
    products: (await get('/products')).data.map(({ corrections, counts, ...product }) => product),
    orders: orders.map(({ data: { version: _, ...order } }) => order),
    lists: lists.map(({ data }) => data.map(({ number }: { number: number }) => number)),
  }
}

/** Returns "<event ID> <order number>" for each order event after `position`, up to the most recent order. */
async function readEventsAfter(position: number): Promise<string[]> {
  const response = await fetch(`${shop.url}/events?orders&after=${position}`, {
    headers: { authorization: `Bearer ${shop.adminToken}` },
  })

  let received = ''
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    received += chunk
    if (received.includes(`"number":${recent},`)) break
  }

  return Array.from(
    received.matchAll(/^id: (\d+)\nevent: order\ndata: \{"number":(\d+)/gm),
    ([, id, number]) => `${id} ${number}`,
  )
}

t.test(
  'archiving is rejected for an invalid date, or for an order that counts toward a per-customer limit',
  async t => {
    await shop.runOrThrow('backup', 'limited.copy')
    const errorsByDate = {
      '2027-01-01': new RegExp(`order ${ticketOrder} counts toward the per-customer limit for Ticket`),
      '2027-01-04': /--since must be today or earlier/,
      '2027-02-30': /--since must be a date such as/,
    }

    for (const [date, stderr] of Object.entries(errorsByDate)) {
      assertShape(t, await shop.run('restore', 'limited.copy', '--since', date, '--data', 'refused'), {
        status: 2,
        stderr,
      })
    }

    t.notOk(existsSync(join(shop.directory, 'refused/order-1')))

    for (const [date, stderr] of Object.entries(errorsByDate)) {
      assertShape(t, await shop.run('archive', '--since', date, 'unused'), { status: 2, stdout: /^$/, stderr })
    }
    t.notOk(existsSync(join(shop.directory, 'unused')))
    t.ok(await shop.isReady(), 'the shop was never closed')

    // Remove the limit, so that the next test can archive.
    await shop.request('PUT', '/products/Ticket', { price: 25, perCustomer: null })
  },
)

t.test('the documented steps archive completed orders and keep everything else exact to the cent', async t => {
  const before = await takeSnapshot()
  const events = await readEventsAfter(0)
  const decemberSales = await get('/sales?from=2026-12-01&to=2026-12-31')

  const output = await shop.runDocCommands('docs/operations/move-and-archive.md', '## Archive old orders', {
    '2026-01-01': '2027-01-01',
  })
  t.match(output, `restored ${retained.length} orders`)
  t.match(output, `orders archived: ${completed.length};`)

  t.strictSame(await takeSnapshot(), before)
  t.equal(before.sales[2].refunded, 25.99, 'only the amount refunded in the new year is counted')
  t.hasStrict(
    await get('/sales?from=2026-12-01&to=2026-12-31'),
    { charged: 0 },
    'none of the archived sales are reported',
  )

  for (const number of completed) {
    const error = { reason: 'ORDER_NOT_FOUND', message: /completed before 2027-01-01 have been archived/ }
    assertShape(t, await shop.request('GET', `/orders/${number}`), { status: 404, error })
  }

  const newYearIndex = events.findIndex(event => event.endsWith(` ${afterMidnight}`))
  t.strictSame(
    await readEventsAfter(Number.parseInt(events[newYearIndex] ?? '', 10)),
    events.slice(newYearIndex + 1),
    'event consumers can resume from their old position',
  )

  t.equal(await shop.buy('recent'), recent, 'a retried request does not create a second order')
  t.equal(await shop.buy('new'), 101)

  await updateOrder(held, { state: 'placed' })
  await updateOrder(toShip, { packed: true })

  await t.test('a shortage from before the date remains, and a delivery fills it first', async t => {
    t.hasStrict((await get('/products/Vase')).data, { quantity: 0, onShelf: 0, shortage: 3 })
    await shop.requestOrThrow('POST', '/products/Vase/stock', { quantity: 4 })
    t.hasStrict((await get('/products/Vase')).data, { quantity: 1, onShelf: 3, shortage: undefined })
  })

  await t.test('archiving again keeps the orders from the last 24 hours, regardless of the date', async t => {
    shop.setClock('2027-01-04T08:00Z')
    await shop.runOrThrow('backup', 'second.copy')
    t.match(
      await shop.runOrThrow('restore', 'second.copy', '--since', '2027-01-04', '--data', 'second'),
      /^restored 8 orders.*orders archived: 2;/s,
    )
  })

  await t.test('the archive still holds the old shop and its sales reports', async t => {
    await shop.runOrThrow('down')
    shop.dataDirectory = join(shop.directory, 'unpacked')
    await shop.runOrThrow('restore', 'archive-2027-01-01/all.copy')

    await shop.up()
    t.strictSame(await get('/sales?from=2026-12-01&to=2026-12-31'), decemberSales)
  })
})
