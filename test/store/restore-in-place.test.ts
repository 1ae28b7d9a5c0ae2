import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { toLocalDate } from '@bazaar/contract'
import t from 'tap'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, checkOut, getBuyerOrder, tryCheckout } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))
await store.up()
await openStore(store)

const listLogDirectories = (directory: string) =>
  readdirSync(directory).filter(name => /^(order|catalog)-\d$/.test(name))

function removeLogs(): void {
  for (const name of listLogDirectories(store.dataDirectory))
    rmSync(join(store.dataDirectory, name), { recursive: true })
}

function copyLogs(from: string, to: string): void {
  for (const name of listLogDirectories(from)) cpSync(join(from, name), join(to, name), { recursive: true })
}

const ways = {
  'a restore': () => [],
  'a restore with --since': () => ['--since', toLocalDate(Date.now(), store.environment.TZ)],
  'a restore that skips no numbers': (lastOrder: number) => ['--next-number', String(lastOrder + 1)],
}

for (const [index, [way, getOptions]] of Object.entries(ways).entries()) {
  t.test(`after ${way} into its own directory, a shop sells nothing until it has caught up`, async t => {
    const [paid, debited, inCart] = [await store.addProduct(), await store.addProduct(), await store.addProduct()]
    const { number } = await buy(store, stripe, (await store.addProduct()).cart)
    await store.reconcile()
    await store.runOrThrow('backup', `${index}.copy`)

    await buy(store, stripe, paid.cart)
    const debit = await checkOut(store, debited.cart)
    stripe.pay(debit.page, { delayed: true })
    const cart = await checkOut(store, inCart.cart)

    await store.runOrThrow('down')
    removeLogs()
    await store.runOrThrow('restore', `${index}.copy`, ...getOptions(number))

    if (index === 0) stripe.rule = () => refusal(401, 'Invalid API key.')
    await store.up()
    if (index === 0) {
      await waitFor('the alert', async () =>
        (await store.listAlertsExceptMissingBackup()).some(({ cause }) => cause === 'catching-up'),
      )
      t.equal((await tryCheckout(store, paid.cart)).error.reason, 'PAYMENT_DOWN')
      stripe.rule = null
      await store.reconcile()
    }

    t.equal((await tryCheckout(store, paid.cart)).error.reason, 'OUT_OF_STOCK')
    t.equal((await tryCheckout(store, debited.cart)).error.reason, 'OUT_OF_STOCK')
    t.equal(stripe.get(cart.page).status, 'expired')
    await buy(store, stripe, inCart.cart)

    stripe.finishDebit(debit.page, true)
    await store.reconcile()
    const order = await store.getOrder((await getBuyerOrder(store, debit.page)).number)
    t.hasStrict(order, { state: 'placed', packed: false, reference: String(debit.number), total: debit.total })
    t.notOk((await store.listAlertsExceptMissingBackup()).some(({ kind }) => kind === 'checkout-rejected'))
  })
}

t.test('a shop that starts from the same snapshot twice loses no payment, and reuses no number', async t => {
  const products = [await store.addProduct(), await store.addProduct()]
  const snapshot = join(store.directory, 'snapshot')
  await store.runOrThrow('down')
  copyLogs(store.dataDirectory, snapshot)
  await store.up()

  const sales = []
  for (const { cart } of products) {
    sales.push({ cart, ...(await buy(store, stripe, cart)) })
    await store.runOrThrow('down')
    removeLogs()
    copyLogs(snapshot, store.dataDirectory)
    await store.up()

    for (const { cart, page, number } of sales) {
      t.equal((await tryCheckout(store, cart)).error.reason, 'OUT_OF_STOCK')
      t.hasStrict(await store.getOrder(number), {
        state: 'placed',
        reference: String(number),
        payment: { sessionId: page },
      })
    }
  }
})

t.test('customers who were erased after a backup stay erased when the shop goes back to it', async t => {
  const earlier = await buy(store, stripe, (await store.addProduct()).cart)
  const { cart } = await store.addProduct()
  await store.runOrThrow('backup', 'before-erasure.copy')
  const later = await buy(store, stripe, cart)
  for (const { number } of [earlier, later]) {
    await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
    await store.requestOrThrow('DELETE', `/orders/${number}/address`)
  }

  await store.runOrThrow('down')
  await store.runOrThrow('restore', 'before-erasure.copy', '--replace')
  await store.up()
  await store.reconcile()

  t.equal((await store.getOrder(later.number)).reference, String(later.number), 'the later order is rebuilt')
  for (const { number } of [earlier, later])
    t.equal(await store.requestOrThrow('GET', `/orders/${number}/address`), null)
})
