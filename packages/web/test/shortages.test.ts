import './fixtures/browser-globals.ts'
import t from 'tap'
import { asJson } from '../../../test/support/as-json.ts'
import { planCancellation } from '../src/admin/orders/model/cancel-order.ts'
import { getMissingProducts, needsCount, shortages } from '../src/admin/orders/model/shortages.ts'
import { activeOrderNumber, claimNextOrder, packableOrders } from '../src/admin/shipping/packing-claims.ts'
import { storeProducts } from '../src/admin/state/product-state.ts'
import { finishFirstLoad, mug } from './fixtures/admin.ts'
import { mockApi } from './fixtures/api.ts'
import { addOrder, mugLine, openAdminWith, vase, vaseLine } from './fixtures/vases.ts'

await finishFirstLoad()

const shortVase = { ...vase, shortage: 2 }
const vaseShortage = { name: 'VASE', title: 'Vase', units: 2, onHand: 1 }
const listShortages = () => [...shortages.value.values()]

t.beforeEach(() => openAdminWith(shortVase))

t.test('an archived product can be short too', async t => {
  storeProducts([{ name: 'URN', price: 40, quantity: 0, onShelf: 0, shortage: 1, isArchived: true }])
  t.strictSame(listShortages(), [{ name: 'URN', title: 'URN', units: 1, onHand: 0 }, vaseShortage])
})

t.test('a count that changes nothing is saved only for a product that is short, or may be', async t => {
  const isSaved = (figures: object) => {
    openAdminWith({ ...vase, ...figures })
    return needsCount('VASE')
  }
  t.strictSame([{ shortage: 2 }, { counts: 1 }, { counts: 1, quantity: 1 }, {}].map(isSaved), [
    true,
    true,
    false,
    false,
  ])
})

t.test("another product's sale doesn't render the shortages again", async t => {
  const before = shortages.value
  storeProducts([{ name: 'MUG', price: 8, quantity: 4 }])
  t.equal(shortages.value, before)
})

t.test('packers skip only the orders that need more than is on hand', async t => {
  const orders = [
    addOrder(1, { lines: [{ ...vaseLine, quantity: 2 }, mugLine] }),
    addOrder(2),
    addOrder(3, { lines: [{ ...vaseLine, quantity: 2, returned: 1 }] }),
  ]

  t.strictSame(asJson(packableOrders.value), orders.slice(1))
  t.strictSame(getMissingProducts(orders[0]), ['VASE'])
  t.strictSame(getMissingProducts(orders[1], new Map([['VASE', 1]])), ['VASE'], 'another order gets the vase first')
})

t.test("a packer isn't given an order whose last unit has just shipped or been reported missing", async t => {
  for (const known of [shortVase, vase]) {
    openAdminWith(known)
    addOrder(1)
    const { requests } = mockApi({ index: 0, data: [{ ...shortVase, onShelf: 0 }, mug] })
    await claimNextOrder()
    t.strictSame([activeOrderNumber.value, requests.flat()], [null, ['GET /page/products?after=0']])
  }
})

t.test('an order with a short product is restocked like any other', async t => {
  t.strictSame(await planCancellation(addOrder(1)), { change: { state: 'cancelled' }, warning: null })
})
