import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { assertShape } from '../support/assert-shape.ts'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { FakeClockShop } from '../support/fake-clock-shop.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { waitFor } from '../support/wait.ts'

const reservation = { lines: [{ name: 'Tux', quantity: 1 }], hold: 600 }

async function testClockCorrection(t: Test, shop: FakeClockShop): Promise<void> {
  const futureDate = '2028-04-05'
  const dates = ['2027-03-01', '2027-03-02', '2027-03-03']
  const getOrder = async (number: number) => (await shop.request('GET', `/orders/${number}`)).data

  // The clock jumps more than a year ahead.
  await shop.buy('before')
  shop.setClock(`${futureDate}T12:00Z`)
  await shop.buy('ahead')
  await shop.buy('old-hold', reservation)
  t.match(await shop.runOrThrow('status'), /clock has jumped from 2027-03-01T\S+ to 2028-04-05T/)
  t.match((await shop.request('GET', '/metrics')).text, /^bazaar_clock_jumps_total\S* 1$/m)

  // The clock is reset, and then jumps ahead again by a few weeks.
  shop.setClock('2027-03-02T09:00Z')
  await shop.buy('after')
  await shop.request('PATCH', '/orders/3', { data: { note: 'changed while the clock was correct' } })
  shop.setClock('2027-03-20T12:00Z')
  await shop.buy('new-hold', reservation)
  t.match(await shop.runOrThrow('status'), /timestamps up to 2028-04-05T/, 'the warning remains after the second jump')

  // From here on, the clock is correct.
  shop.setClock('2027-03-03T09:00Z')
  await shop.buy('next-day')
  t.strictSame(
    await shop.getSalesReportOrders(...dates, futureDate),
    [[1], [], [], [2, 4, 6]],
    'the shop does not guess which time was wrong',
  )
  t.match(await shop.runOrThrow('status'), /timestamps up to 2028-04-05T.*bazaar clock --today/)

  await waitFor('the replica logs a warning', () => /timestamps up to 2028-04-05T/.test(shop.readLog('order-1')))
  t.match((await shop.request('GET', '/metrics')).text, /^bazaar_clock_behind_seconds\S* 3\d{7}\b/m)

  assertShape(t, await shop.run('clock', '--today', futureDate), {
    status: 1,
    stderr: /today is 2027-03-03 in UTC by the shop's clock/,
  })
  t.match(await shop.runOrThrow('clock', '--today', '2027-03-03'), /no order is dated in the future/)

  await shop.buy('corrected')
  await waitFor('the old reservation expires', async () => (await getOrder(3)).state === 'expired')

  const assertDatesCorrected = async (when: string) => {
    t.strictSame(
      await shop.getSalesReportOrders(...dates, futureDate),
      [[1], [2, 4], [6, 7], []],
      `the sales reports ${when}`,
    )
    t.strictSame(
      await shop.getOrdersByDate(...dates, '2027-03-20', futureDate),
      [[1], [2, 3, 4], [5, 6, 7], [], []],
      `the order lists ${when}`,
    )

    assertShape(t, await getOrder(2), { createdAt: /^2027-03-02T09:0/, paidAt: /^2027-03-02T09:0/ })
    assertShape(t, await getOrder(3), { createdAt: /^2027-03-02T09:0/, expiresAt: /^2027-03-02T09:1/ })
    assertShape(t, await getOrder(5), { state: 'held', expiresAt: /^2027-03-03T09:1/ })
    t.notMatch((await shop.request('GET', '/products/Tux/history')).text, /2028|03-20/)

    t.strictSame(
      [await shop.buy('before'), await shop.buy('ahead'), await shop.buy('new-hold', reservation)],
      [1, 2, 5],
    )
    t.notMatch(await shop.runOrThrow('status'), /clock/)
  }

  await assertDatesCorrected('right after the correction')

  await shop.runOrThrow('down')
  await shop.up()
  await assertDatesCorrected('after a restart')

  shop.setClock('2027-03-03T09:20Z')
  await waitFor('the new reservation expires', async () => (await getOrder(5)).state === 'expired')
}

async function testTimeZoneChanges(t: Test, shop: FakeClockShop): Promise<void> {
  const dates = ['2027-03-04', '2027-03-05', '2027-03-06', '2027-03-07']

  const buyAt = (time: string) => {
    shop.setClock(time)
    return shop.buy(time)
  }

  const setTimeZone = (timeZone: string, key: string) =>
    shop.request('PUT', '/clock', { timeZone }, { 'idempotency-key': key })

  const beforeMidnight = await buyAt('2027-03-04T23:30Z')
  const afterMidnight = await buyAt('2027-03-05T02:00Z')

  await shop.runOrThrow('down')
  await shop.up('--time-zone', 'america/los_angeles')
  await waitFor('--time-zone takes effect', async () => (await shop.getTimeZone()) === 'America/Los_Angeles')

  // It's still March 4 in Los Angeles, but the shop has already closed that day, so March 5 runs long.
  const longDay = [afterMidnight, await buyAt('2027-03-05T03:00Z'), await buyAt('2027-03-06T07:30Z')]
  assertShape(t, await setTimeZone('Europe/Bonn', 'a'), { status: 400, text: /timeZone must be a time zone such as/ })
  t.equal((await setTimeZone('Asia/Tokyo', 'b')).status, 200)

  const inTokyo = await buyAt('2027-03-06T07:40Z')
  t.match(await shop.runOrThrow('clock', '--time-zone', 'europe/berlin'), /^today is 2027-03-06 in Europe\/Berlin/)
  t.equal((await setTimeZone('Asia/Tokyo', 'b')).status, 200, 'a late retry succeeds')
  t.equal((await setTimeZone('UTC', 'b')).error.reason, 'KEY_REUSED')

  await shop.runOrThrow('down')
  shop.setClock('2027-03-06T23:30Z')
  await shop.up('--time-zone', 'America/Los_Angeles')
  const inBerlin = await shop.buy('in-Berlin')

  t.equal(await shop.getTimeZone(), 'Europe/Berlin', 'neither the retry nor the old flag undoes the latest change')
  t.match(await shop.runOrThrow('status'), /stays Europe\/Berlin despite --time-zone America\/Los_Angeles/)

  const expected = [[beforeMidnight], longDay, [inTokyo], [inBerlin]]
  t.strictSame([await shop.getSalesReportOrders(...dates), await shop.getOrdersByDate(...dates)], [expected, expected])

  await shop.runOrThrow('sales', '--from', '2027-03-04', '--to', '2027-03-07', '--payments', 'paid.csv')
  const paymentTimes = readFileSync(join(shop.directory, 'paid.csv'), 'utf8').match(/03-\d\d \d\d:\d/g)
  t.strictSame(paymentTimes, ['03-04 23:3', '03-05 02:0', '03-05 03:0', '03-05 23:3', '03-06 16:4', '03-07 00:3'])
}

const correctionTitle = 'after the clock was ahead, one command corrects sale dates and reservation expiry times'

await t.test('with file storage', async t => {
  const shop = new FakeClockShop(t, '2027-03-01T12:00Z', { BAZAAR_REPLICAS: '1' })
  await shop.up()

  await t.test(correctionTitle, t => testClockCorrection(t, shop))
  await t.test('changing the time zone leaves past days unchanged', t => testTimeZoneChanges(t, shop))
})

await t.test('with PostgreSQL', { skip: postgresSkipReason }, async t => {
  const server = await PostgresServer.create()
  t.teardown(() => server.destroy())
  const variables = { BAZAAR_DATABASE: server.url, BAZAAR_REPLICAS: '1' }
  const shop = new FakeClockShop(t, '2027-03-01T12:00Z', variables)
  await shop.up()

  await t.test(correctionTitle, t => testClockCorrection(t, shop))

  await t.test('a server with a different --time-zone takes over without changing the time zone', async t => {
    await shop.runOrThrow('clock', '--time-zone', 'Europe/Berlin')
    const second = new FakeClockShop(t, '2027-03-03T12:00Z', { ...variables, ADMIN_TOKEN: shop.adminToken })
    await second.up('--time-zone', 'Australia/Sydney')
    await shop.runOrThrow('down')

    await waitFor('the second server warns that it ignores the flag', async () =>
      /stays Europe\/Berlin despite/.test((await second.run('status')).stdout),
    )
  })
})

const browser = await launchBrowser()

await t.test("the admin asks a new shop's owner for the time zone, and corrects wrong dates", async t => {
  const shop = new FakeClockShop(t, new Date().toISOString(), { BAZAAR_REPLICAS: '1' })
  await shop.up()

  const page = await openPage(t, browser, `${shop.url}/#token=${shop.adminToken}`, { timezoneId: 'Europe/Berlin' })
  await page.getByRole('button', { name: 'Use Europe/Berlin' }).waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  // A second tab follows every change of the time zone.
  const secondPage = await openPage(t, browser, `${shop.url}/#token=${shop.adminToken}`, {
    timezoneId: 'Europe/Berlin',
  })
  await secondPage.getByText('Which time zone is your shop in?').waitFor()
  await page.getByRole('button', { name: 'Use Europe/Berlin' }).click()
  await page.getByText('Which time zone is your shop in?').waitFor({ state: 'hidden' })
  for (const tab of [page, secondPage]) await tab.evaluate("location.hash = 'settings/system'")
  await page.getByRole('button', { name: 'Time zone: Europe/Berlin' }).waitFor()

  await secondPage.getByRole('button', { name: 'Time zone: Europe/Berlin' }).waitFor()
  await shop.buy('berlin')
  await shop.request('PUT', '/clock', { timeZone: 'Asia/Tokyo' })
  await secondPage.getByRole('button', { name: 'Time zone: Asia/Tokyo' }).waitFor()
  await shop.request('PUT', '/clock', { timeZone: 'Europe/Berlin' })
  await secondPage.getByRole('button', { name: 'Time zone: Europe/Berlin' }).waitFor()
  await secondPage.close()

  shop.setClock('2040-01-01T12:00Z')
  await shop.buy('ahead')
  await page.reload()
  await page.getByText('The clock on the server or on this device is wrong').waitFor()

  shop.setClock(new Date().toISOString())
  await page.reload()
  await page.getByText(/new sales are dated .*Jan.* 1, 2040/).waitFor()
  await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: 'Correct dates' }).click()])

  const oneHourAgo = new Date(Date.now() - 3_600_000).toISOString()
  t.hasStrict(await shop.request('GET', `/sales?from=${oneHourAgo}`), { data: [{ name: 'Tux', sold: 2 }] })
  t.strictSame(browserErrors, [])
})
