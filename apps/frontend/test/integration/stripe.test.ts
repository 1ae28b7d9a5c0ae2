import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { startMockStripe } from '../../../../test/support/mocks/stripe.ts'
import { amountOf, fromMinorUnits, toMinorUnits } from '../../src/store/amounts.ts'
import { Stripe } from '../../src/store/stripe.ts'

const root = join(import.meta.dirname, '../../../..')

t.test('Stripe takes what the store sends, and answers with what the store reads, by its own types', async t => {
  const rules = '--noEmit --ignoreConfig --strict --skipLibCheck --module nodenext --target es2024 --types node'
  const args = [...rules.split(' '), '--allowImportingTsExtensions', join(import.meta.dirname, 'stripe-types.ts')]
  const { stdout } = spawnSync(join(root, 'node_modules/typescript/bin/tsc'), args, { cwd: root, encoding: 'utf8' })
  t.equal(stdout, '')
})

t.test('Amounts are in the smallest unit that Stripe has for the currency', async t => {
  const amounts = [
    ['EUR', 29.9, 2990],
    ['JPY', 2990, 2990],
    ['HUF', 2990, 299_000],
    ['ISK', 2990, 299_000],
    ['KWD', 23.68, 23_680],
  ] as const

  for (const [currency, amount, units] of amounts) {
    t.equal(toMinorUnits(amount, currency), units, currency)
    t.equal(fromMinorUnits(units, currency), amount, currency)
  }

  const lines = [{ name: 'A', price: 0.1, quantity: 3, returned: 0 }]
  t.equal(amountOf({ lines, extras: [{ title: 'Discount', price: -0.05 }] }, 'EUR'), 25)
})

t.test('A page is opened once, although Stripe fails, is busy, and repeats its failures', async t => {
  const stand = await startMockStripe({ maxRequestsPerSecond: 3, shouldFail: count => count <= 2 })
  t.teardown(() => stand.stop())
  const stripe = new Stripe('sk_test_1', stand.url)
  t.teardown(() => stripe.close())

  const price_data = { currency: 'eur', unit_amount: 2900, product_data: { name: 'LP' } }
  const metadata = { order: '1', shop: 'a', language: 'en' }
  const request = {
    mode: 'payment',
    success_url: 'http://shop/',
    cancel_url: 'http://shop/',
    locale: 'en',
    metadata,
    payment_intent_data: { metadata },
    line_items: [{ quantity: 1, price_data }],
  } as const

  const first = await stripe.openPage(request, 'key')
  t.equal((await stripe.openPage(request, 'key')).id, first.id)
  t.not((await stripe.openPage({ ...request, locale: 'de' }, 'key')).id, first.id, 'other fields make another page')
  t.ok(stand.requests.refused > 0)

  stand.pay(first.id)
  t.match(await stripe.closePage(first.id), { status: 'complete', metadata })
})
