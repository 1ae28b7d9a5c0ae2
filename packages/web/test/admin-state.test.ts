import './fixtures/browser-globals.ts'
import t, { type Test } from 'tap'
import { asJson } from '../../../test/support/as-json.ts'
import { alerts, refreshAlerts } from '../src/admin/state/alerts.ts'
import { historyRevision, reloadOnChange } from '../src/admin/state/changes.ts'
import {
  archiveSku,
  customListings,
  findKnownSku,
  listingCategories,
  restoreSku,
  writeListing,
} from '../src/admin/state/listing-state.ts'
import { archivedProducts } from '../src/admin/state/product-state.ts'
import { acceptInvitation, pendingInvitation, signIn, signOut } from '../src/admin/state/session.ts'
import { isSignedOut, loadShopInfo, shopInfo } from '../src/admin/state/shop-info.ts'
import { isTestMode, loadStoreInfo, productImages, storeInfo } from '../src/admin/state/store-info.ts'
import { accessToken, saveAccessToken } from '../src/shared/storage.ts'
import { mug, nowMs, openAdmin } from './fixtures/admin.ts'
import { createFailure, delayResponse, mockApi } from './fixtures/api.ts'
import { showTab } from './fixtures/timers.ts'

const diskAlert = { kind: 'disk' }
const describeShop = (...may: string[]) => ({ data: { may, now: nowMs } })

/** Signs in with a visible tab. The shop answers each poll for changes with the current `changes`. */
function watchChanges(t: Test) {
  const changes = { index: 40, history: 12, restores: 2 }
  shopInfo.value = null
  globalThis.fetch = async url => Response.json({ data: url === './page/changes' ? changes : [] })
  const wait = showTab(t)
  openAdmin()
  return { changes, wait }
}

t.beforeEach(() => {
  shopInfo.value = null
  saveAccessToken(null)
  openAdmin({ may: ['orders', 'stock'], by: 'ana' })
  archivedProducts.value = new Map()
})

t.test("the last alerts stay while the shop doesn't respond", async t => {
  mockApi({ data: [diskAlert] }, createFailure('NO_QUORUM', {}, 503))
  await refreshAlerts()
  await refreshAlerts()
  t.strictSame(alerts.value, [diskAlert])
})

t.test("a user's alerts neither stay nor arrive once someone else has signed in", async t => {
  mockApi({ data: [diskAlert] })
  await refreshAlerts()
  const respond = delayResponse()
  const refresh = refreshAlerts()

  openAdmin({ may: ['orders', 'stock'], by: 'ben' })
  respond({ data: [diskAlert] })
  await refresh
  t.strictSame(alerts.value, [])
})

t.test("a guest doesn't ask for alerts", async t => {
  const { requests } = mockApi()
  openAdmin({ may: [] })
  await refreshAlerts()
  t.strictSame(requests, [])
})

t.test('a screen loads again only after the log has grown', async t => {
  const { changes, wait } = watchChanges(t)
  const load = t.captureFn(async () => {})
  t.teardown(reloadOnChange(1000, load))
  await wait(9)
  t.equal(load.calls.length, 1)

  changes.index++
  await wait(9)
  t.equal(load.calls.length, 2)
})

t.test('a screen whose load failed tries again without a change, but only after its interval', async t => {
  const { wait } = watchChanges(t)
  await wait(0)
  const results = [false, true]
  const load = t.captureFn(async () => results.shift())
  t.teardown(reloadOnChange(5000, load))
  await wait(4)
  t.equal(load.calls.length, 1)

  await wait(12)
  t.equal(load.calls.length, 2)
})

t.test('a change to past sales is noticed within four seconds', async t => {
  const { changes, wait } = watchChanges(t)
  await wait(0)
  changes.history = 15
  await wait(4)
  t.equal(historyRevision.value, 15)
})

t.test('the page reloads once after a restore, and not for earlier ones', async t => {
  const reload = t.captureFn(() => {})
  Object.assign(location, { reload })
  const { changes, wait } = watchChanges(t)
  await wait(5)
  t.equal(reload.calls.length, 0)

  changes.restores++
  await wait(9)
  t.equal(reload.calls.length, 1)
})

t.test('signing in saves only a token that the shop accepts', async t => {
  mockApi(describeShop(), describeShop('stock'))
  t.strictSame([await signIn('wrong'), accessToken.value], [false, null])
  t.strictSame([await signIn('right'), accessToken.value, shopInfo.value.may], [true, 'right', ['stock']])
})

t.test('signing out ends the session, and continues as a guest', async t => {
  openAdmin({ session: 's1' })
  saveAccessToken('secret', true)
  const { requests } = mockApi({ data: {} }, describeShop())
  t.equal(await signOut(), true)

  t.strictSame(requests.flat(), ['DELETE /sessions/this', 'GET /page/shop'])
  t.strictSame([accessToken.value, shopInfo.value.may], [null, []])
})

t.test('a sign-out that gets a 503 forgets the session, but counts as unconfirmed', async t => {
  openAdmin({ session: 's1' })
  saveAccessToken('secret', true)
  mockApi(createFailure('NO_QUORUM', {}, 503), describeShop())
  t.strictSame([await signOut(), accessToken.value], [false, null])
})

t.test('a link that gets a 503 is kept for a retry, also by someone who is signed in', async t => {
  let elapsedMs = 0
  t.intercept(performance, 'now', { value: () => (elapsedMs += 60_000) })
  saveAccessToken('secret', true)
  const invitation = { code: 'code', key: 'key' }
  pendingInvitation.value = invitation
  mockApi(createFailure('NO_QUORUM', {}, 503), describeShop())

  await t.rejects(acceptInvitation(invitation), { reason: 'NO_QUORUM' })
  t.strictSame(pendingInvitation.value, invitation)
})

t.test('a user whose token was revoked is marked as signed out, and keeps their screens', async t => {
  saveAccessToken('revoked')
  mockApi(describeShop())
  await loadShopInfo()
  t.strictSame([isSignedOut.value, shopInfo.value.may], [true, ['orders', 'stock']])
})

t.test("a slow response doesn't replace the store's newer settings", async t => {
  const respond = delayResponse()
  const slowLoad = loadStoreInfo()
  mockApi({ data: { name: 'New' } })
  await loadStoreInfo()

  respond({ data: { name: 'Old' } })
  await slowLoad
  t.equal(storeInfo.value.name, 'New')
})

t.test('test mode needs a store with a test key', async t => {
  for (const [info, expected] of [
    [{ isTest: true, state: 'open' }, true],
    [{ isTest: true, state: 'none' }, false],
    [{ isTest: false, state: 'open' }, false],
  ]) {
    storeInfo.value = info
    t.equal(isTestMode.value, expected)
  }
})

t.test("a product shows its variant's image or else the cover, as a thumbnail if there is one", async t => {
  const images = [
    { id: 'a', url: 'cover', thumbnailUrl: 'small cover' },
    { id: 'b', url: 'red' },
  ]
  customListings.value = [
    { variants: [{ name: 'RED', image: 'b' }, { name: 'BLUE' }], images },
    { variants: [{ name: 'MUG' }], images: [] },
  ]
  t.strictSame(Object.fromEntries(productImages.value), { RED: 'red', BLUE: 'small cover' })
})

t.test('each category is offered once, in alphabetical order', async t => {
  customListings.value = ['Tea', null, 'Öl', 'bags', 'Tea'].map(category => ({ category, variants: [] }))
  t.strictSame(listingCategories.value, ['bags', 'Öl', 'Tea'])
})

t.test('a listing is saved against the version that was read, and replaces its known copy', async t => {
  const [tee, cap] = [
    { id: 'tee', version: 7 },
    { id: 'cap', version: 3 },
  ]
  const saved = { id: 'tee', version: 9 }
  customListings.value = [tee, cap]
  const { requests, headers } = mockApi({ data: saved })
  await writeListing(tee, { title: 'Shirt' })

  t.strictSame([requests, headers[0]['if-match']], [[['PUT /listings/tee', { title: 'Shirt' }]], '7'])
  t.strictSame(customListings.value, [cap, saved])
})

t.test("a new listing isn't sent again after a response that leaves its outcome open", async t => {
  const { requests } = mockApi(createFailure('NO_QUORUM', {}, 503))
  await t.rejects(writeListing(null, { title: 'Shirt' }), { reason: 'NO_QUORUM' })
  t.strictSame(requests, [['POST /listings', { title: 'Shirt' }]])
})

t.test('an archived SKU keeps its latest stock, and is restored at its price', async t => {
  const { requests } = mockApi({ data: {} }, { data: mug })
  await archiveSku({ ...mug, quantity: 99 })
  t.strictSame(findKnownSku('MUG'), { product: { ...mug, isArchived: true }, isActive: false })

  await restoreSku(mug)
  t.strictSame([asJson(findKnownSku('MUG')), archivedProducts.value.size], [{ product: mug, isActive: true }, 0])
  t.strictSame(requests, [['DELETE /products/MUG'], ['PUT /products/MUG', { price: mug.price }]])
})
