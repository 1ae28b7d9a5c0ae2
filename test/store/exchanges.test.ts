// Follows the stock and the money through exchanges. The admin's own code takes the items back, in a real shop.
import '../../packages/web/test/fixtures/browser-globals.ts'
import { getReturnedValue, withoutWaiver } from '@bazaar/contract/rules/exchange-refunds'
import { listSentItems } from '@bazaar/contract/rules/sent-items'
import t, { type Test } from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { getAvailableActions } from '../../packages/web/src/admin/orders/model/available-actions.ts'
import { submitCancellation } from '../../packages/web/src/admin/orders/model/cancel-order.ts'
import { submitRefund } from '../../packages/web/src/admin/orders/model/refund-form.ts'
import { suggestRefundAmount } from '../../packages/web/src/admin/orders/model/refund-plan.ts'
import {
  getPaidOrderNumber,
  loadReplacements,
  recordOldUnit,
} from '../../packages/web/src/admin/orders/model/replacements.ts'
import {
  listReturnRows,
  recordReturn,
  returnReplacedItems,
  toQuantities,
} from '../../packages/web/src/admin/orders/model/return-plan.ts'
import { accessToken } from '../../packages/web/src/shared/storage.ts'
import { openAdmin } from '../../packages/web/test/fixtures/admin.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { getBuyerOrder } from '../support/store/buyer.ts'
import { figures, type ShirtOptions, type ShirtSale, sellShirts, shirtStoreSettings } from '../support/store/shirts.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const stripe = await startStripe(t)
let shop: TestShop

// The admin's URLs are relative.
const { fetch } = globalThis
globalThis.fetch = (url, options) => fetch(new URL(String(url), shop.url), options)

async function openShop(t: Test, ...args: string[]): Promise<void> {
  shop = new TestShop(t, storeOptions(stripe))
  await shop.up('--replicas', '1', ...args)
  await openStore(shop, shirtStoreSettings)
  accessToken.value = shop.adminToken
  openAdmin()
}

const sell = (options?: ShirtOptions) => sellShirts(shop, stripe, options)
const shipped = { packed: true }
const oldIsBack = { back: [1] }
const canceled = { state: 'cancelled' }
const returnOf = (name: string) => ({ lines: [{ name, returned: 1 }] })
const listItems = async (number: number) => listSentItems(await shop.getOrder(number), await loadReplacements(number))

/** Opens Return items, Refund, or Cancel order, and picks one unit of `sku`, or else everything. */
async function openDialog(number: number, sku?: string, { restock = true } = {}) {
  const order = await shop.getOrder(number)
  const rows = listReturnRows(order, await loadReplacements(getPaidOrderNumber(order)))
  const picked = sku ? rows.filter(({ item }) => item.line.name === sku).map(row => ({ ...row, units: 1 })) : rows
  const takeBack = () => returnReplacedItems(order, { rows, picked, restock, restockUnsent: restock })

  return {
    rows: rows.map(({ units, kind, item }) => `${units} ${kind} ${item.line.name.at(-1)}`),
    cancel: async () => submitCancellation((await takeBack()).order, true),
    async recordReturn() {
      const rest = await takeBack()
      await recordReturn(rest.order, rest.quantities, true)
    },
    async refund() {
      const selection = { quantities: toQuantities(order, picked), includesShipping: false }
      const amount = suggestRefundAmount(withoutWaiver(order, picked), selection)
      const rest = await takeBack()
      await submitRefund(rest.order, { ...selection, quantities: rest.quantities, amount, restock, reason: '' })
    },
  }
}

const listRows = async (number: number) => (await openDialog(number)).rows
const returnItems = async (...args: Parameters<typeof openDialog>) => (await openDialog(...args)).recordReturn()
const refund = async (...args: Parameters<typeof openDialog>) => (await openDialog(...args)).refund()

/** Takes an M back, and then sends an L in place of its refund, as Send a replacement does. */
async function exchangeAfterReturn({ number, M, replace, change }: ShirtSale): Promise<void> {
  await returnItems(number, M)
  const [item] = await listItems(number)
  await replace({ wasReturned: true }, shipped)
  await change(number, { waived: getReturnedValue(item.order, [{ item, units: 1 }]) })
}

/** What orders did to the stock, oldest first, in the form of an SQL result. */
async function readHistory(name: string): Promise<string[]> {
  const history = await shop.requestOrThrow('GET', `/products/${name}/history`)
  return history
    .filter(({ order }) => order)
    .map(({ what, change, order }) => `${what}|${change}|${order}`)
    .reverse()
}

async function exchangeAndRefund(t: Test): Promise<ShirtSale> {
  const sale = await sell()
  const { number, M, replace, readFigures } = sale
  const replacement = await replace({}, shipped)
  t.strictSame(await readFigures(), figures('5/4/4', 0, '1/0', 0), 'L sent')

  await recordOldUnit((await listItems(number))[1])
  t.strictSame(await readFigures(), figures('5/5/4', 0, '1/0', 0), 'M back')
  t.strictSame(await readHistory(M), [`held|-1|${number}`, `sold|0|${number}`, `returned|1|${replacement}`])
  t.strictSame(await listRows(number), ['1 exchanged L'])

  await returnItems(number)
  t.strictSame(await readFigures(), figures('5/5/5', 30, '1/1', 0), 'L returned')
  t.strictSame(await listRows(number), [])

  await refund(number)
  t.strictSame(await readFigures(), figures('5/5/5', 0, '1/1', 30), 'refunded')
  return sale
}

async function returnFirstAndRefund(t: Test): Promise<void> {
  const sale = await sell()
  await exchangeAfterReturn(sale)
  t.strictSame(await sale.readFigures(), figures('5/5/4', 0, '1/1', 0), 'L sent')

  await refund(sale.number)
  t.strictSame(await sale.readFigures(), figures('5/5/5', 0, '1/1', 30), 'L refunded')
  t.equal((await shop.getOrder(sale.number)).waived, undefined)
}

await openShop(t)

t.test('an M is exchanged for an L, which is returned and refunded', exchangeAndRefund)
t.test('an L is sent for an M that was returned first, and is refunded', returnFirstAndRefund)

t.test('after two exchanges, the customer has only the S', async t => {
  const { number, S, L, replace, readFigures } = await sell()
  const first = await replace({}, shipped, oldIsBack)
  await replace({ name: S, from: first, sku: L }, shipped, oldIsBack)
  t.strictSame(await readFigures(), figures('4/5/5', 0, '1/0', 0))
  t.strictSame([await listRows(number), await listRows(first)], [['1 exchanged S'], []])

  await refund(number)
  t.strictSame(await readFigures(), figures('5/5/5', 0, '1/1', 30))
})

t.test("an order's actions and the customer's page follow what the customer has", async t => {
  const sale = await sell()
  const { number, page, S, L, replace } = sale
  const getActions = async (shown: number) =>
    getAvailableActions(await shop.getOrder(shown), await loadReplacements(number))

  await exchangeAfterReturn(sale)
  t.equal((await getActions(number)).return, true)

  const [{ number: first }] = await loadReplacements(number)
  t.equal((await getActions(first)).cancel, true)
  await replace({ name: S, from: first, sku: L })
  t.equal((await getActions(first)).cancel, false)
  t.strictSame(
    (await getBuyerOrder(shop, page)).replacements.map(({ lines }) => lines[0].name),
    [S],
  )
})

t.test("a replacement doesn't offer an item again once its own replacement is back", async t => {
  const { number, S, L, replace } = await sell({ quantity: 2 })
  const first = await replace({ quantity: 2 }, shipped)
  await replace({ name: S, from: first, sku: L }, shipped)
  await returnItems(number)
  t.strictSame(await listRows(first), [])
})

t.test('after two of three are exchanged, each size is restocked as itself', async t => {
  for (const [action, amount] of Object.entries({ refund: 90, cancel: 95 })) {
    const { number, replace, readFigures } = await sell({ quantity: 3 })
    await replace({ quantity: 2 }, shipped, { back: [2] })
    t.strictSame(await readFigures(), figures('5/4/3', 0, '3/0', 0))

    const dialog = await openDialog(number)
    t.strictSame(dialog.rows, ['1 own M', '2 exchanged L'])
    await dialog[action]()
    t.strictSame(await readFigures(), figures('5/5/5', 0, '3/3', amount), action)
  }
})

t.test('a lost M is sent again, and only one comes back', async t => {
  const { number, M, replace, readFigures } = await sell()
  await replace({ name: M }, shipped)
  t.strictSame(await readFigures(), figures('5/3/5', 0, '1/0', 0))

  await refund(number)
  t.strictSame(await readFigures(), figures('5/4/5', 0, '1/1', 30))
})

t.test('if a replacement is canceled while the M is away, the M is restocked only on request', async t => {
  for (const restock of [false, true]) {
    const { number, M, replace, readFigures } = await sell()
    await (await openDialog(await replace())).cancel()
    t.strictSame(await readFigures(), figures('5/4/5', 0, '1/0', 0))
    t.strictSame(await listRows(number), ['1 own M'])

    await refund(number, M, { restock })
    t.strictSame(await readFigures(), figures(restock ? '5/5/5' : '5/4/5', 0, '1/1', 30))
  }
})

t.test('if a replacement is canceled once the M is back, its refund is due, and nothing else is restocked', async t => {
  const { number, replace, readFigures } = await sell()
  await (await openDialog(await replace({}, oldIsBack))).cancel()
  t.strictSame(await readFigures(), figures('5/5/5', 30, '1/1', 0))
  t.strictSame(await listRows(number), [])
})

t.test("a full refund in Stripe's Dashboard puts the L on hold", async t => {
  const { number, page, replace, readFigures } = await sell()
  const replacement = await replace()
  stripe.refund(page)
  await shop.requestOrThrow('POST', `/page/orders/${number}/settle`, {})

  t.strictSame(await readFigures(), figures('5/4/4', 0, '1/0', 35))
  t.equal((await shop.getOrder(replacement)).isReplacementOnHold, true)
})

t.test('a return or a cancellation through the API does not restock the M again', async t => {
  for (const isReturn of [true, false]) {
    const { number, M, replace, change, readFigures } = await sell()
    await replace({}, shipped, oldIsBack)
    await change(number, isReturn ? returnOf(M) : canceled)

    t.strictSame(await readFigures(), figures('5/5/4', isReturn ? 30 : 35, '1/1', 0))
    t.strictSame(
      (await listItems(number)).map(({ kept }) => kept),
      [-1, 1],
    )
  }
})

t.test('with restocking off, an L stays out of stock, even if it never left', async t => {
  for (const packed of [true, false]) {
    const { number, L, replace, readFigures } = await sell()
    await replace({}, { packed })
    await refund(number, L, { restock: false })
    t.strictSame(await readFigures(), figures('5/4/4', 0, '1/1', 30))
  }
})

t.test('a dialog that was open during an exchange or another change takes nothing back', async t => {
  const { number, replace, change, readFigures } = await sell()
  const beforeExchange = await openDialog(number)
  await replace({}, shipped, oldIsBack)
  await t.rejects(beforeExchange.refund(), { reason: 'CHANGED' })

  const beforeChange = await openDialog(number)
  await change(number, { data: { gift: 'yes' } })
  await t.rejects(beforeChange.refund(), { reason: 'CHANGED' })
  t.strictSame(await readFigures(), figures('5/5/4', 0, '1/0', 0))
})

// Three shirts cost 90, less 10, plus 19% tax: 95.20, or 31.73⅓ each. The other 0.95 of tax is on shipping.
const taxedSale = { quantity: 3, discount: 1000, tax: 1615 }

t.test("an L is refunded with the M's tax and discount", async t => {
  const { number, L, replace, readFigures } = await sell(taxedSale)
  await replace({}, shipped, oldIsBack)
  t.strictSame(await readFigures(), figures('5/3/4', 0, '3/0', 0))

  await refund(number, L)
  t.strictSame(await readFigures(), figures('5/3/5', 0, '3/1', 31.73))
})

t.test('with tax and a discount, no cent is lost if the return came first', async t => {
  const sale = await sell(taxedSale)
  const { number, M, L, readFigures } = sale
  await exchangeAfterReturn(sale)
  t.strictSame(await readFigures(), figures('5/3/4', 0, '3/1', 0))
  t.equal((await shop.getOrder(number)).waived, 31.73)

  await refund(number, M)
  t.strictSame(await readFigures(), figures('5/4/4', 0, '3/2', 31.74))
  await refund(number, L)
  t.strictSame(await readFigures(), figures('5/4/5', 0, '3/2', 63.47))
  t.equal((await shop.getOrder(number)).waived, undefined)
  await refund(number, M)
  t.strictSame(await readFigures(), figures('5/5/5', 0, '3/3', 95.2))
})

t.test("a size that is short goes to its open orders when it's back", async t => {
  const { number, M, L, replace, change } = await sell()
  const replacement = await replace({}, shipped)
  for (const name of [M, L]) {
    await shop.requestOrThrow('POST', '/orders', { name, quantity: 2, packed: false })
    await shop.requestOrThrow('POST', `/products/${name}/stock`, { counted: 0, seen: 4, allowShortage: true })
  }

  await change(replacement, oldIsBack)
  await refund(number)
  const product = { quantity: 0, onShelf: 1, shortage: 1 }
  t.hasStrict(await shop.requestOrThrow('GET', `/products?name=${M}&name=${L}`), [product, product])
  t.equal((await shop.getOrder(number)).refunded, 30)
})

t.test(
  'on PostgreSQL, the figures are the same, and the views tell a replacement',
  { skip: postgresSkipReason },
  async t => {
    const database = await PostgresServer.create()
    t.teardown(() => database.destroy())
    await openShop(t, '--database', database.url)
    const select = (query: string) => database.sql(`SELECT ${query}`).split('\n')

    const { M, L } = await exchangeAndRefund(t)
    t.strictSame(
      select(`what, change, number FROM stock_history WHERE name = '${M}' AND number > 0 ORDER BY index`),
      await readHistory(M),
    )
    t.strictSame(select(`quantity FROM stock WHERE name IN ('${M}', '${L}')`), ['5', '5'])
    await returnFirstAndRefund(t)

    const sale = await sell()
    await sale.replace({}, oldIsBack)
    t.strictSame(select('name, quantity FROM order_lines WHERE number = 6'), [`${sale.L}|1`], 'the old item is no line')

    // Only the first of these is a replacement in version 1.8's form.
    for (const [key, reference] of [
      ['page-replace-1-a', 'R-1'],
      ['page-replace-1-b', 'R-3'],
      ['other', 'R-1'],
    ]) {
      const order = await shop.requestOrThrow(
        'POST',
        '/orders',
        { name: L, quantity: 1, reference, packed: false },
        { 'idempotency-key': key },
      )
      await sale.change(order.number, shipped)
    }
    t.strictSame(select('number, replaces FROM orders WHERE replaces IS NOT NULL ORDER BY number'), [
      '2|1',
      '4|3',
      '6|5',
      '7|1',
    ])
  },
)
