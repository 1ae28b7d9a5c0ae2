import { setImmediate } from 'node:timers/promises'
import { BazaarError, type ShopSamples } from '@bazaar/contract'
import t from 'tap'
import { SampleTracker } from '../../src/products/sample-tracker.ts'

const withTux = { names: ['Tux'], hasOwnProducts: false }
const withoutTux = { names: [], hasOwnProducts: true }
const tux = { name: 'Tux', price: 25.99, quantity: 4 }

/** Starts a tracker that has heard from its catalog that Tux is a sample. Tux then becomes the owner's. */
async function setUp() {
  const catalog = { samples: withTux as ShopSamples | Error, mayMissChanges: false }
  const samples = async (index: number) => {
    if (catalog.samples instanceof Error) throw catalog.samples
    return { index, data: catalog.samples }
  }
  const tracker = new SampleTracker({
    catalogs: { createDeadline: () => 0, read: request => request({ samples } as never, { timeoutMs: 0 }) },
    mayMissChanges: () => catalog.mayMissChanges,
  })

  await tracker.read()
  catalog.samples = withoutTux
  return { catalog, tracker }
}

t.test("a sale doesn't make the next order wait for the catalog", async t => {
  const { tracker } = await setUp()
  tracker.onChange({ ...tux, index: 5 })
  t.strictSame(await tracker.readConfirmed(), withTux)
})

t.test('any change that can end a sample or add a product counts at once', async t => {
  const changes: Record<string, (tracker: SampleTracker) => void> = {
    'a title': tracker => tracker.onChange({ ...tux, title: 'Penguin', index: 5 }),
    'a price': tracker => tracker.onChange({ ...tux, price: 3, index: 5 }),
    'a removal': tracker => tracker.onChange({ name: 'Tux', index: 5 }),
    'a new product': tracker => tracker.onChange({ ...tux, name: 'LP', index: 5 }),
    'a gap in the feed': tracker => tracker.onFeedConnected({ index: 5 }),
    "this server's command": tracker => tracker.noteCommandResult({ type: 'put' } as never, { index: 5 }),
  }

  for (const [description, change] of Object.entries(changes)) {
    const { tracker } = await setUp()
    change(tracker)
    t.strictSame(await tracker.read(), withoutTux, description)
  }
})

t.test("a server that may have missed another's change grants nothing without a catalog", async t => {
  const { catalog, tracker } = await setUp()
  Object.assign(catalog, { mayMissChanges: true, samples: new BazaarError('NO_QUORUM', 'no catalog responded') })
  await t.rejects(tracker.readConfirmed(), { reason: 'NO_QUORUM' })
})

t.test('a change is loaded in the background, for those who only look at the last response', async t => {
  const changes: Record<string, (tracker: SampleTracker) => void> = {
    'a title': tracker => tracker.onChange({ ...tux, title: 'Penguin', index: 5 }),
    'a row in a product list, which looks like a sale': tracker => {
      tracker.onChange({ ...tux, index: 5 })
      tracker.onChange({ index: 5 })
    },
  }

  for (const [description, change] of Object.entries(changes)) {
    const { tracker } = await setUp()
    change(tracker)
    await setImmediate()
    t.strictSame(tracker.latest, withoutTux, description)
  }
})
