import type { SalesReportPage } from '@bazaar/contract'
import t from 'tap'
import { OrderReader } from '../../src/order-reader.ts'
import { type ShirtSale, sellShirts } from '../fixtures/shirt-sale.ts'

const shipped = { packed: true }
const canceled = { state: 'cancelled' } as const
const returnOne = (name: string) => ({ lines: [{ name, returned: 1 }] })

async function readExchanges({ log, ledger }: ShirtSale): Promise<Record<string, number>> {
  const query = { soldFrom: '2000-01-01', soldTo: '2099-12-31' }
  const { exchanges = [] } = (await new OrderReader(log, ledger).read(query)) as SalesReportPage
  return Object.fromEntries(exchanges.flatMap(({ name, exchanged }) => (exchanged === 0 ? [] : [[name, exchanged]])))
}

/** Exchanges the M for an L, and then that for an S, which doesn't ship yet. */
async function exchangeTwice({ replace }: ShirtSale): Promise<number> {
  return replace({ name: 'S', from: await replace({}, shipped), sku: 'L' })
}

async function returnFirst({ change, replace }: ShirtSale): Promise<number> {
  await change(1, returnOne('M'))
  return replace({ wasReturned: true }, shipped)
}

const stories: [title: string, play: (sale: ShirtSale) => Promise<unknown>, expected: Record<string, number>][] = [
  ['an exchange', sale => sale.replace({}, shipped, { back: [1] }), { M: -1, L: 1 }],
  ['two of three', sale => sale.replace({ quantity: 2 }), { M: -2, L: 2 }],
  ['two, of which one is returned', sale => sale.replace({ quantity: 2 }, shipped, returnOne('L')), { M: -1, L: 1 }],
  ['a write-off', sale => sale.replace({}, shipped, { back: [1], restock: false }), { M: -1, L: 1 }],
  ['a lost M that is sent again', sale => sale.replace({ name: 'M' }), {}],
  ['a canceled replacement', sale => sale.replace({}, canceled), {}],
  ['a canceled replacement whose M is back', sale => sale.replace({}, { back: [1] }, canceled), {}],
  ['two exchanges in a row', exchangeTwice, { M: -1, S: 1 }],
  ['…and the second is canceled', async sale => sale.change(await exchangeTwice(sale), canceled), { M: -1, L: 1 }],
  ['…or its S is taken back', async sale => sale.change(await exchangeTwice(sale), returnOne('S')), {}],
  ['…or the first is canceled', sale => exchangeTwice(sale).then(() => sale.change(2, canceled)), { M: -1, S: 1 }],
  [
    'an L that is returned in one request',
    sale => sale.replace({}, shipped, { ...returnOne('L'), updateOriginal: true }),
    {},
  ],
  ['an M that counts as returned already', returnFirst, { L: 1 }],
  ['…and its L is returned', async sale => sale.change(await returnFirst(sale), returnOne('L')), {}],
  ['…or exchanged again', async sale => sale.replace({ name: 'S', from: await returnFirst(sale), sku: 'L' }), { S: 1 }],
  [
    'an L that is returned, and then replaced',
    async ({ replace }) =>
      replace({ name: 'S', from: await replace({}, shipped, returnOne('L')), sku: 'L', wasReturned: true }),
    { M: -1, S: 1 },
  ],
]

for (const [title, play, expected] of stories) {
  t.test(`the report's exchanges: ${title}`, async t => {
    const sale = await sellShirts({ quantity: 3, caps: 1 })
    await play(sale)
    t.strictSame(await readExchanges(sale), expected)
  })
}

t.test("a report reads a sale's entries once, however many replacements it has", async t => {
  const sale = await sellShirts()
  for (let count = 0; count < 30; count++) await sale.replace({}, canceled)

  const readEntry = t.capture(sale.ledger, 'readEntry', sale.ledger.readEntry)
  await readExchanges(sale)
  t.ok(readEntry.calls.length < 2 * sale.ledger.appliedIndex, `it read ${readEntry.calls.length} entries`)
})
