import t from 'tap'
import { applyImport, type ImportRequest, type ImportTarget } from '../src/apply/index.ts'

const fail = (reason: string) => ({ error: { code: 409, reason, message: reason } })

/** A shop that had 50 mugs and one earlier count when the plan was made. Its history has one change per page. */
class Shop {
  quantity = 50
  onShelf = 50
  corrections = 1
  history = [{ what: 'counted', change: 5 }]
  lastBody: unknown
  afterRead = () => {}

  order(units: number): void {
    this.quantity -= Math.min(units, this.quantity)
    this.history.unshift({ what: 'sold', change: -units })
  }

  correct(what: 'counted' | 'stocked', change: number): void {
    this.quantity += change
    this.onShelf += change
    this.corrections++
    this.history.unshift({ what, change })
  }

  respond({ method, path, body }: ImportRequest): object {
    const { quantity, onShelf, corrections, history } = this
    if (path.includes('/history')) {
      const index = Number(path.split('before=')[1] ?? 0)
      return { data: [history[index]], next: index + 1 < history.length ? `${index + 1}` : null, corrections }
    }
    if (method === 'GET') {
      this.afterRead()
      return { data: { quantity, onShelf } }
    }

    const {
      counted,
      seen,
      ifCorrections = corrections,
    } = body as { counted: number; seen: number; ifCorrections?: number }
    if (ifCorrections !== corrections) return fail('CHANGED')
    if (quantity + counted - seen < 0) return fail('OUT_OF_STOCK')

    this.lastBody = body
    this.correct('counted', counted - seen)
    return { data: {} }
  }
}

async function count(shop: Shop, counted: number, intercept = (_request: ImportRequest): object | null => null) {
  const send = async (request: ImportRequest) => intercept(request) ?? shop.respond(request)
  const target = { send, maxConcurrentRequests: 1 } as unknown as ImportTarget
  const plan = { changes: [], gone: [], listings: [], counts: [{ name: 'MUG', counted, seen: 50, ifCorrections: 1 }] }

  const { rejections, shortages } = await applyImport(plan, target, { shopListings: [], shouldDownloadImages: false })
  return { rejections, shortage: shortages.get('MUG') ?? 0, available: shop.quantity }
}

t.test('a short count sells the product out, even if another order arrives meanwhile', async t => {
  const shop = new Shop()
  shop.order(3)
  shop.afterRead = () => shop.order(shop.quantity - 46)
  t.strictSame(await count(shop, 1), { rejections: [], shortage: 3, available: 0 })
  t.strictSame(shop.lastBody, { counted: 1, seen: 47, reason: 'Too few for open orders', ifCorrections: 1 })
})

t.test('a short count sells out although an order follows every read of the stock', async t => {
  const shop = new Shop()
  shop.order(3)
  shop.afterRead = () => shop.order(1)
  t.strictSame(await count(shop, 1), { rejections: [], shortage: 7, available: 0 })
})

t.test('a short count is reported as rejected if every attempt fails', async t => {
  const { rejections } = await count(new Shop(), 1, ({ method }) => (method === 'POST' ? fail('OUT_OF_STOCK') : null))
  t.strictSame(rejections, ['"MUG": still for sale, because its stock kept changing; import the file again'])
})

t.test('an error in removing a part of the units ends the count', async t => {
  const errors = ['OUT_OF_STOCK', 'OUT_OF_STOCK', 'OUT_OF_STOCK', 'INVALID'].map(fail)
  const result = await count(new Shop(), 1, ({ method }) => (method === 'POST' ? (errors.shift() ?? null) : null))
  t.strictSame(result, { rejections: ['INVALID'], shortage: 0, available: 50 })
})

t.test("the same count by someone else isn't applied twice", async t => {
  for (const counted of [2, 40, 60]) {
    const shop = new Shop()
    shop.correct('counted', counted - 50)
    t.strictSame(await count(shop, counted), { rejections: [], shortage: 0, available: counted })
  }
})

t.test("someone else's count is kept and reported, even if a delivery has restored the stock", async t => {
  const shop = new Shop()
  shop.correct('counted', -10)
  shop.correct('stocked', 10)
  shop.order(1)
  const rejections = ['"MUG": someone else counted it during the import; check its stock']
  t.strictSame(await count(shop, 40), { rejections, shortage: 0, available: 49 })
})

t.test("a delivery adds to a count, and a count without a difference doesn't stop it", async t => {
  const shop = new Shop()
  shop.correct('stocked', 7)
  shop.correct('counted', 0)
  t.strictSame(await count(shop, 40), { rejections: [], shortage: 0, available: 47 })
})

t.test("a count isn't saved if the later corrections can't be read", async t => {
  const shop = new Shop()
  shop.correct('counted', -10)
  shop.order(1)
  const result = await count(shop, 40, ({ path }) => (path.includes('before=') ? fail('INVALID') : null))
  t.strictSame(result, { rejections: ['INVALID'], shortage: 0, available: 39 })
})

t.test('a product sells out if more units were shipped since the plan than were counted', async t => {
  const rejections = ['"MUG": now sold out, because its stock fell during the import; count it again']
  for (const left of [3, 4]) {
    const shop = Object.assign(new Shop(), { quantity: left, onShelf: left })
    t.strictSame(await count(shop, 3), { rejections, shortage: 0, available: 0 })
  }
})
