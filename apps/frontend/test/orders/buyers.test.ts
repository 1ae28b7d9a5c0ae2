import { setImmediate as nextTurn } from 'node:timers/promises'
import { encodeBuyerPage, getBuyerPagePath, ordersPerBuyerPage, recordPaths } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { BuyerDirectory } from '../../src/orders/buyers/buyer-directory.ts'
import { maxPendingEdits } from '../../src/orders/buyers/buyer-pages.ts'
import { anna, checkout, Shop } from '../fixtures/buyers.ts'

t.test('buyers who pay at the same time share a write, and two servers lose none of each other', async t => {
  const shop = await Shop.open()
  const numbers = Array.from({ length: 40 }, (_, index) => index + 1)

  await Promise.all(numbers.map(number => shop.buyers.saveCheckout(number, checkout)))
  t.equal(shop.writeCount, 1)

  const servers = [shop.buyers, new BuyerDirectory(shop), new BuyerDirectory(shop)]
  await Promise.all(numbers.map(number => servers[number % 3]?.setNote(number, `note ${number}`)))
  t.ok(shop.writeCount > 4, 'some writes collided')

  const records = await shop.buyers.getMany(numbers)
  t.strictSame(
    numbers.map(number => records.get(number)?.note),
    numbers.map(number => `note ${number}`),
  )
})

t.test("Stripe's details undo neither a correction nor an erasure, whichever comes first", async t => {
  const { buyers, ...shop } = await Shop.open()

  await buyers.correct(1, { email: 'new@example.org' }, 'packer')
  await buyers.saveCheckout(1, checkout)
  await buyers.correct(1, { address: { line1: ' 2 New Street ', country: 'at' } }, 'packer')
  await buyers.saveCheckout(1, checkout)
  assertShape(t, await buyers.get(1), {
    buyer: { name: anna.name, email: 'new@example.org', address: { line1: '2 New Street', city: 'Köln' } },
    country: 'AT',
    history: [{ type: 'address', by: 'packer' }],
  })

  await buyers.setNote(1, 'a private note')
  await buyers.setWithdrawalName(1, 'Someone Else')
  const outcomes = await Promise.allSettled([
    buyers.erase(1, undefined),
    buyers.correct(1, { name: 'Too Late' }, undefined),
    buyers.erase(2, undefined),
    buyers.saveCheckout(2, checkout),
    buyers.setWithdrawalName(2, 'Someone Else'),
  ])

  t.hasStrict(outcomes, [{ status: 'fulfilled' }, { reason: { reason: 'WRONG_STATE' } }, { status: 'fulfilled' }])
  t.hasStrict(await buyers.get(1), { isErased: true, buyer: null, note: null, orderUrl: null, country: 'AT' })
  t.notMatch(
    String(shop.state.records.bodies.get(`${recordPaths.buyers}0`)),
    /Anna|example|Street|private|Someone|Late/,
  )
})

t.test(
  'an order that is rebuilt from Stripe stays without its buyer if they were erased from the lost one',
  async t => {
    const { buyers, ...shop } = await Shop.open()
    await buyers.erase(1, undefined)

    await buyers.saveCheckout(1101, { ...checkout, originalNumber: 1 })
    t.hasStrict(await buyers.get(1101), { isErased: true, buyer: null, country: 'DE' })
    t.notMatch(String(shop.state.records.bodies.get(`${recordPaths.buyers}11`)), 'Anna')

    await buyers.saveCheckout(1102, { ...checkout, originalNumber: 2 })
    t.equal((await buyers.get(1102))?.buyer?.name, anna.name)
  },
)

t.test('text from Stripe becomes one line', async t => {
  const { buyers } = await Shop.open()

  await buyers.saveCheckout(1, { ...checkout, buyer: { ...anna, name: 'Anna\r\nBcc: x' } })
  t.equal((await buyers.get(1))?.buyer?.name, 'Anna Bcc: x')
})

t.test('too many edits are rejected at once', async t => {
  const { buyers } = await Shop.open()
  const edits = Array.from({ length: maxPendingEdits }, (_, index) => buyers.setNote(1, String(index)))
  await t.rejects(buyers.setNote(1, 'one more'), { reason: 'OVERLOADED' })
  await Promise.all(edits)
})

t.test("a buyer's history keeps the newest 20 corrections", async t => {
  const { buyers } = await Shop.open()
  const authors = Array.from({ length: 21 }, (_, index) => `packer ${index}`)
  await buyers.saveCheckout(1, checkout)
  for (const author of authors) await buyers.correct(1, { name: `Corrected by ${author}` }, author)

  t.strictSame(
    (await buyers.get(1))?.history.map(({ by }) => by),
    authors.slice(1),
  )
})

/** A directory with a note for the first order of each page. No page arrives before `response` has resolved. */
function createSpreadOutNotes(pageCount: number, response?: Promise<void>) {
  const numbers = Array.from({ length: pageCount }, (_, index) => (index + 1) * ordersPerBuyerPage)
  const readNumbers: number[] = []
  async function readBody(path: string) {
    const number = numbers.find(number => getBuyerPagePath(number) === path)
    readNumbers.push(number)
    await response
    return { version: 7, bytes: encodeBuyerPage(new Map([[number, { note: 'gift' }]])) }
  }

  const get = (path: string) => (path.startsWith(recordPaths.buyers) ? { version: 7 } : undefined)
  const records = { get, readBody, subscribe() {}, async refresh() {} }
  return { buyers: new BuyerDirectory({ records }), numbers, readNumbers }
}

t.test('a list of orders reads eight pages of buyers at once, and then the rest', async t => {
  const response = Promise.withResolvers<void>()
  const { buyers, numbers, readNumbers } = createSpreadOutNotes(9, response.promise)
  const found = buyers.getMany(numbers)

  await nextTurn()
  t.strictSame(readNumbers, numbers.slice(0, 8))

  response.resolve()
  t.strictSame(new Set((await found).keys()), new Set(numbers))
})

t.test('the 128 pages of buyers that were used last stay in memory', async t => {
  const { buyers, numbers, readNumbers } = createSpreadOutNotes(129)
  const [first, second] = numbers
  for (const number of [...numbers, second, first]) await buyers.get(number)

  t.strictSame(readNumbers.slice(129), [first])
})
