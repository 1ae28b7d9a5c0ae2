import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { setNow } from '../../../test/support/set-now.ts'
import { atMinute, ShopWithChanges, untilMinute } from './changes-fixture.ts'

const restoreAt = (shop: ShopWithChanges, minute: number) => shop.restoreOrders(shop.root, ...untilMinute(minute))
const tryChoicesAt = (shop: ShopWithChanges, minute: number) => shop.tryChoices(shop.root, ...untilMinute(minute))

t.test('--until stops inside a change file, and keeps only the buyers of the orders before it', async t => {
  const shop = await ShopWithChanges.create()
  shop.sell(2)
  shop.saveBody(2, 'buyers/0', { 2: { note: 'two' } })
  shop.sell(3)
  shop.saveBody(3, 'buyers/0', { 2: { note: 'two' }, 3: { note: 'three' } })
  shop.send(60)

  t.strictSame(await restoreAt(shop, 1.9), ['1'])
  t.strictSame(await restoreAt(shop, 3), ['1', '2', '3'])
  t.strictSame(await restoreAt(shop, 2.9), ['1', '2'])
  t.strictSame(shop.readBody('buyers/0'), { 2: { note: 'two' } })
  t.notMatch(shop.output, 'warning')

  const { entries } = shop.readLog()
  const added = entries.find(({ index, type }) => index > 5 && type === 'records')
  t.ok(added.term > 250_000, "the old shop's entry at that index can't pass for the added one")
})

t.test('a record that changed on both sides of the time is as at the end of the closest file', async t => {
  const shop = await ShopWithChanges.create()
  shop.saveBody(2, 'store/image/Tux', { version: 1 })
  shop.saveBody(2, 'store/image/Mug', {})
  shop.saveBody(4, 'store/image/Tux', { version: 2 })
  shop.events.push({ type: 'records', serial: 9, changes: [{ path: 'store/image/Mug' }], at: atMinute(4), key: 'a' })
  shop.send(5)
  shop.saveBody(6, 'store/image/Tux', { version: 3 })
  shop.beginRun()
  shop.send(7)

  await restoreAt(shop, 3)
  t.strictSame(shop.readBody('store/image/Tux'), { version: 2 })
  t.equal(shop.readLog().records.get('store/image/Mug'), undefined)
  t.match(shop.output, /warning: .* restored as of 2020-01-01T00:05:00.000Z: store\/image\/Tux, store\/image\/Mug\n/)
})

t.test('who may order is as at the time, and not as at the end of its file', async t => {
  const shop = await ShopWithChanges.create()
  shop.addRecord('order-access', 'token', undefined, atMinute(2))
  shop.addRecord('order-access', 'open', undefined, atMinute(4))
  shop.send(5, { access: { isClosed: false, isOpen: true } })

  await restoreAt(shop, 3)
  t.equal(shop.read('orders-setting'), 'token\n')
})

t.test("the old time in a restore's own entries doesn't bring in later orders", async t => {
  const shop = await ShopWithChanges.create()
  shop.sell(2, 4)
  shop.events.push({ type: 'records', serial: 0, changes: [{ path: 'a', value: '' }], at: atMinute(1), key: '' })
  shop.send(5)

  t.strictSame(await restoreAt(shop, 3), ['1', '2'])
})

t.test('a time before the first backup is refused, with that backup as the choice', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)

  for (const [minute, problem] of [
    [-1, 'no backup from before'],
    [0.01, 'was finished after'],
  ]) {
    const { message, choices } = await tryChoicesAt(shop, minute)
    t.match(message, problem)
    t.strictSame(choices, [['1']])
  }
})

t.test('a time without a change file is restored only if the next backup shows that nothing changed', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  shop.saveBody(3, 'backup-progress', {})
  shop.sell(5)
  await shop.backUp(9)

  t.strictSame(await restoreAt(shop, 4.9), ['1', '2'])
  t.strictSame((await tryChoicesAt(shop, 5)).choices, [
    ['1', '2'],
    ['1', '2', '5'],
  ])

  shop.saveBody(10, 'store/settings', {})
  await shop.backUp(12)
  t.match((await tryChoicesAt(shop, 11)).message, 'no change file covers')
})

t.test("a time is refused if the next backup can't show that nothing changed", async t => {
  const shop = await ShopWithChanges.create()
  const [file] = shop.sendOrders(2)
  shop.events.splice(2)
  shop.events.push({ type: 'restored', lastOrder: 100, position: 1000, key: '' })
  shop.saveBody(8, 'backup-progress', {})
  const archived = await shop.backUp(9)

  t.strictSame(await restoreAt(shop, 7), ['1', '2'])
  t.match((await tryChoicesAt(shop, 8.5)).message, 'no change file covers', 'the shop was archived by then')

  rmSync(dirname(file), { recursive: true })
  t.strictSame((await tryChoicesAt(shop, 7)).choices, [['1'], []], 'the changes have expired')

  writeFileSync(archived, readFileSync(archived).subarray(0, -80))
  t.strictSame((await tryChoicesAt(shop, 7)).choices, [['1']], 'the next backup is damaged')
})

t.test("--replace refuses a time whose orders the shop hasn't sent", async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  shop.sell(4)
  shop.install()

  await t.rejects(shop.runFrom(shop.root, '--replace', ...untilMinute(5)), { message: /hasn't sent.*00:02:00.000Z\n/s })
  t.strictSame(shop.listOrders(), ['1', '2', '4'])

  await shop.runFrom(shop.root, '--replace', ...untilMinute(3))
  t.strictSame(shop.listOrders(), ['1', '2'])
  t.match(shop.output, /orders are in \S+replaced-\S+; the backup lacks 1 of them/)
})

for (const [name, sendAhead] of Object.entries({
  'in one change file': () => {},
  'in separate change files': (shop: ShopWithChanges) => void shop.send(900),
  'with a backup in between': async (shop: ShopWithChanges) => void (await shop.backUp(901)),
})) {
  t.test(`after a clock that ran ahead, times are restored from its correction on, ${name}`, async t => {
    const shop = await ShopWithChanges.create()
    shop.sendOrders(2)
    shop.addOrder(3, { at: atMinute(900) })
    await sendAhead(shop)
    shop.sell(10, 12)
    shop.send(12)
    shop.sendOrders(14)

    t.strictSame(await restoreAt(shop, 2), ['1', '2'])
    t.strictSame(await restoreAt(shop, 12), ['1', '2', '3', '10', '12'])
    t.strictSame(await restoreAt(shop, 13), ['1', '2', '3', '10', '12'])

    const { message, choices } = await tryChoicesAt(shop, 5)
    t.match(message, "the shop's clock was set back")
    t.strictSame(choices[0], ['1', '2'])
    t.strictSame(choices[1].slice(0, 4), ['1', '2', '3', '10'])
  })
}

t.test('a time is refused while the only later changes are in the future', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2, 900)
  setNow(t, () => atMinute(10))

  t.strictSame((await tryChoicesAt(shop, 5)).choices, [
    ['1', '2'],
    ['1', '2', '900'],
  ])
})

for (const [name, minute] of Object.entries({ years: -1e6, hours: -200 })) {
  t.test(`a clock that was ${name} behind for a moment doesn't bring in later orders`, async t => {
    const shop = await ShopWithChanges.create()
    shop.sendOrders(2)
    shop.sell(4)
    shop.addOrder(5, { at: atMinute(minute) })
    shop.send(minute)
    shop.sendOrders(6)

    t.strictSame((await tryChoicesAt(shop, 3)).choices, [
      ['1', '2'],
      ['1', '2', '4', '5'],
    ])
    t.strictSame(await restoreAt(shop, 6), ['1', '2', '4', '5', '6'])
  })
}

t.test('a correction that the owner has confirmed counts, even if the clock was ahead for long', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(100, 200)
  shop.events.push({ type: 'clock', at: atMinute(50), key: 'a' })
  shop.sell(60, 300)
  shop.send(300)

  t.strictSame(await restoreAt(shop, 150), ['1', '100', '200', '60'])
})

t.test('a named backup is refused for a time at which the shop had a later one', async t => {
  const shop = await ShopWithChanges.create()
  const first = join(shop.root, shop.backup)
  shop.sendOrders(2)
  await shop.backUp(3)
  shop.sendOrders(4, 7)

  t.strictSame((await shop.tryChoices(first, ...untilMinute(6))).choices, [['1', '2', '4']])
})

t.test('a named backup is refused for a time after the shop has gone back, and has been idle since', async t => {
  const shop = await ShopWithChanges.create()
  const first = join(shop.root, shop.backup)
  shop.sendOrders(2, 3)
  shop.events.splice(3)
  await shop.backUp(9)

  t.strictSame((await shop.tryChoices(first, ...untilMinute(20))).choices, [['1']])
})

t.test('an order that was sent while the next backup was made counts, until that backup has changes', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  await shop.backUp(3, { isVerified: false })
  shop.addOrder(3, { at: atMinute(3) + 200 })
  shop.send(3.005)

  t.strictSame(await restoreAt(shop, 10), ['1', '2', '3'])

  const first = join(shop.root, shop.backup)
  await shop.backUp(5)
  shop.sendOrders(6, 20)
  t.strictSame((await shop.tryChoices(first, ...untilMinute(10))).choices, [['1', '2', '3', '6']])
})

t.test('a time after a damaged backup is refused, even if changes were sent after it', async t => {
  const shop = await ShopWithChanges.create()
  shop.sell(2)
  const damaged = await shop.backUp(3, { isVerified: false })
  shop.sendOrders(4)
  truncateSync(damaged, 200)

  t.match((await shop.tryChoices(join(shop.root, shop.backup), ...untilMinute(7))).message, 'no change file covers')
})

t.test('a time is refused if its backup has expired, and the shop has gone back since', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  const expired = await shop.backUp(3)
  rmSync(dirname(shop.sendOrders(4)[0]), { recursive: true })
  rmSync(expired)
  shop.events.splice(3)
  await shop.backUp(9)

  t.match((await tryChoicesAt(shop, 5)).message, 'no change file covers')
})

t.test('--replace refuses a time after the shop has gone back, until it has stored that history', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2, 3)
  shop.events.splice(3)
  shop.sell(1101)
  shop.install()

  await t.rejects(shop.runFrom(shop.root, '--replace', ...untilMinute(1200)), {
    message: /hasn't sent.*undoes its last rewind/,
  })
  t.strictSame(shop.listOrders(), ['1', '1101'])
})

t.test("a time before the shop's first backup doesn't choose another shop", async t => {
  const shop = await ShopWithChanges.create()
  shop.trailer = { madeAt: Date.UTC(2019, 0, 1) }
  await shop.writeBackup('bazaar-bbbbbbbbbbbb-000001-20190101T000000Z.jsonl')

  await t.rejects(restoreAt(shop, -1), { message: /has backups of 2 shops/ })
})
