import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { FakeClockShop } from '../support/fake-clock-shop.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { waitFor } from '../support/wait.ts'

const held = { lines: [{ name: 'Tux', quantity: 1 }], hold: 600 }

async function clockWasAhead(t: Test, shop: FakeClockShop): Promise<void> {
  const [future, days] = ['2028-04-05', ['2027-03-01', '2027-03-02', '2027-03-03']]
  const order = async (number: number) => (await shop.request('GET', `/orders/${number}`)).data
  await shop.buy('before')
  shop.setClock(`${future}T12:00Z`)
  await shop.buy('ahead')
  await shop.buy('old-hold', held)
  t.match(await shop.runOrThrow('status'), /clock has jumped from 2027-03-01T\S+ to 2028-04-05T/)
  t.match((await shop.request('GET', '/metrics')).text, /^bazaar_clock_jumps_total\S* 1$/m)

  shop.setClock('2027-03-02T09:00Z')
  await shop.buy('after')
  await shop.request('PATCH', '/orders/3', { data: { note: 'changed by the right clock' } })
  shop.setClock('2027-03-20T12:00Z')
  await shop.buy('new-hold', held)
  t.match(await shop.runOrThrow('status'), /times up to 2028-04-05T/, 'and each replica has seen this day')

  shop.setClock('2027-03-03T09:00Z')
  await shop.buy('next-day')
  t.same(
    await shop.getSalesReportOrders(...days, future),
    [[1], [], [], [2, 4, 6]],
    'no program decides which clock is wrong',
  )
  t.match(await shop.runOrThrow('status'), /times up to 2028-04-05T.*bazaar clock --today/)

  await waitFor('the log warns', () => /times up to 2028-04-05T/.test(shop.readLog('order-1')))
  t.match((await shop.request('GET', '/metrics')).text, /^bazaar_clock_behind_seconds\S* 3\d{7}\b/m)

  t.match(await shop.run('clock', '--today', future), {
    status: 1,
    stderr: /today is 2027-03-03 in UTC by the shop's clock/,
  })
  t.match(await shop.runOrThrow('clock', '--today', '2027-03-03'), /no order is dated in the future/)

  await shop.buy('corrected')
  await waitFor('the old hold ends', async () => (await order(3)).state === 'expired')

  const isRight = async (when: string) => {
    t.same(await shop.getSalesReportOrders(...days, future), [[1], [2, 4], [6, 7], []], `the books ${when}`)
    t.same(
      await shop.getOrdersByDate(...days, '2027-03-20', future),
      [[1], [2, 3, 4], [5, 6, 7], [], []],
      `the lists ${when}`,
    )
    t.match(await order(2), { createdAt: /^2027-03-02T09:0/, paidAt: /^2027-03-02T09:0/ })
    t.match(await order(3), { createdAt: /^2027-03-02T09:0/, expiresAt: /^2027-03-02T09:1/ })
    t.match(await order(5), { state: 'held', expiresAt: /^2027-03-03T09:1/ })
    t.notMatch((await shop.request('GET', '/products/Tux/history')).text, /2028|03-20/)
    t.same([await shop.buy('before'), await shop.buy('ahead'), await shop.buy('new-hold', held)], [1, 2, 5])
    t.notMatch(await shop.runOrThrow('status'), /clock/)
  }

  await isRight('at once')
  await shop.runOrThrow('down')
  await shop.up()
  await isRight('after a restart')
  shop.setClock('2027-03-03T09:20Z')
  await waitFor('the new hold ends', async () => (await order(5)).state === 'expired')
}

async function zoneChanges(t: Test, shop: FakeClockShop): Promise<void> {
  const days = ['2027-03-04', '2027-03-05', '2027-03-06', '2027-03-07']

  const buyAt = (time: string) => {
    shop.setClock(time)
    return shop.buy(time)
  }

  const choose = (timeZone: string, key: string) =>
    shop.request('PUT', '/clock', { timeZone }, { 'idempotency-key': key })
  const late = await buyAt('2027-03-04T23:30Z')
  const early = await buyAt('2027-03-05T02:00Z')
  await shop.runOrThrow('down')
  await shop.up('--time-zone', 'america/los_angeles')
  await waitFor('the option counts', async () => (await shop.getTimeZone()) === 'America/Los_Angeles')

  // In Los Angeles it is still 4 March, but that day is over.
  const longDay = [early, await buyAt('2027-03-05T03:00Z'), await buyAt('2027-03-06T07:30Z')]
  t.match(await choose('Europe/Bonn', 'a'), { status: 400, text: /timeZone must be a time zone such as/ })
  t.equal((await choose('Asia/Tokyo', 'b')).status, 200)

  const inTokyo = await buyAt('2027-03-06T07:40Z')
  t.match(await shop.runOrThrow('clock', '--time-zone', 'europe/berlin'), /^today is 2027-03-06 in Europe\/Berlin/)
  t.same([(await choose('Asia/Tokyo', 'b')).status, (await choose('UTC', 'b')).error.reason], [200, 'KEY_REUSED'])

  await shop.runOrThrow('down')
  shop.setClock('2027-03-06T23:30Z')
  await shop.up('--time-zone', 'America/Los_Angeles')
  const inBerlin = await shop.buy('in-Berlin')
  t.equal(await shop.getTimeZone(), 'Europe/Berlin', 'neither a late repeat nor the old option undoes the last choice')
  t.match(await shop.runOrThrow('status'), /stays Europe\/Berlin in spite of --time-zone America\/Los_Angeles/)

  const expected = [[late], longDay, [inTokyo], [inBerlin]]
  t.same([await shop.getSalesReportOrders(...days), await shop.getOrdersByDate(...days)], [expected, expected])
  await shop.runOrThrow('sales', '--from', '2027-03-04', '--to', '2027-03-07', '--payments', 'paid.csv')
  const times = readFileSync(join(shop.directory, 'paid.csv'), 'utf8').match(/03-\d\d \d\d:\d/g)
  t.same(times, ['03-04 23:3', '03-05 02:0', '03-05 03:0', '03-05 23:3', '03-06 16:4', '03-07 00:3'])
}

async function stories(t: Test, variables: Record<string, string>): Promise<FakeClockShop> {
  const shop = new FakeClockShop(t, '2027-03-01T12:00Z', variables)
  await shop.up()
  await t.test('after a clock was ahead, one command gives sales their days, and holds their ends', t =>
    clockWasAhead(t, shop),
  )
  await t.test('the time zone changes, and days that are over stay as they were', t => zoneChanges(t, shop))

  return shop
}

await t.test('on files', async t => void (await stories(t, {})))

await t.test('on PostgreSQL', { skip: postgresSkipReason }, async t => {
  const server = await PostgresServer.create()
  t.teardown(() => server.destroy())
  const variables = { BAZAAR_DATABASE: server.url, BAZAAR_REPLICAS: '1' }
  const shop = await stories(t, variables)
  await t.test('a second machine with another --time-zone takes over, and leaves the zone as it is', async t => {
    const other = new FakeClockShop(t, '2027-03-07T12:00Z', { ...variables, ADMIN_TOKEN: shop.adminToken })
    await other.up('--time-zone', 'Australia/Sydney')
    await shop.runOrThrow('down')
    await waitFor('it warns', async () => /stays Europe\/Berlin in spite of/.test(await other.runOrThrow('status')))
  })
})

const browser = await launchBrowser()

await t.test("the page asks a new shop's owner for the time zone, and sets wrong dates right", async t => {
  const shop = new FakeClockShop(t, new Date().toISOString(), { BAZAAR_REPLICAS: '1' })
  await shop.up()
  const page = await openPage(t, browser, `${shop.url}/#token=${shop.adminToken}`, { timezoneId: 'Europe/Berlin' })
  t.equal(await page.getByLabel('Days that are over').inputValue(), 'Europe/Berlin')
  t.same(await findAccessibilityViolations(page), [])

  const other = await openPage(t, browser, `${shop.url}/#token=${shop.adminToken}`, { timezoneId: 'Europe/Berlin' })
  await other.getByText('Where is the shop?').waitFor()
  await page.getByRole('button', { name: 'Use this time zone' }).click()
  await page.getByText('Where is the shop?').waitFor({ state: 'hidden' })
  await page.getByRole('button', { name: 'Time zone Europe/Berlin' }).waitFor()
  t.match(
    (await shop.request('GET', '/cluster')).data.replicas,
    [{ format: 3 }],
    'older releases can still read this log',
  )

  await other.getByRole('button', { name: 'Time zone Europe/Berlin' }).waitFor()
  await shop.buy('berlin')
  await shop.request('PUT', '/clock', { timeZone: 'Asia/Tokyo' })
  await other.getByRole('button', { name: 'Time zone Asia/Tokyo' }).waitFor()
  await shop.request('PUT', '/clock', { timeZone: 'Europe/Berlin' })
  await other.getByRole('button', { name: 'Time zone Europe/Berlin' }).waitFor()
  await other.close()

  shop.setClock('2040-01-01T12:00Z')
  await shop.buy('ahead')
  await page.reload()
  await page.getByText('The clock of the shop or of this device is wrong').waitFor()
  shop.setClock(new Date().toISOString())
  await page.reload()
  await page.getByText('new sales count for Sunday, 1 January 2040').waitFor()
  await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: 'Set the dates right' }).click()])

  const since = new Date(Date.now() - 3_600_000).toISOString()
  t.match(await shop.request('GET', `/sales?from=${since}`), { data: [{ name: 'Tux', sold: 2 }] })
  t.same(browserErrors, [])
})
