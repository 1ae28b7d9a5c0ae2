import { assertShape } from '../../../test/support/assert-shape.ts'
import './fixtures/browser-globals.ts'
import t from 'tap'
import { fetchProductsAndListings } from '../src/admin/import/catalog.ts'
import { adminImportTarget } from '../src/admin/import/import-target.ts'
import { buildPreviewRows } from '../src/admin/import/preview-rows.ts'
import { importRun, runImport, showUnseenOutcome } from '../src/admin/import/run-import.ts'
import {
  currentUpload,
  handleFileDrop,
  openUpload,
  parseUpload,
  rememberColumnRoles,
  setColumnRole,
} from '../src/admin/import/upload.ts'
import { indexByName, products } from '../src/admin/state/product-state.ts'
import { navigate } from '../src/admin/state/router.ts'
import { currentToast } from '../src/admin/ui/toast-state.ts'
import { finishFirstLoad, mug, openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi } from './fixtures/api.ts'

await finishFirstLoad()

const setHash = (_state: unknown, _title: string, hash: string) => Object.assign(location, { hash })
Object.assign(history, { pushState: setHash, replaceState: setHash })
Object.assign(globalThis, { removeEventListener() {} })

const page = (next: string | null, ...data: object[]) => ({ data, next })
const noInactiveProducts = page(null)
const cap = { name: 'CAP', price: 12.5, quantity: 4 }

async function upload(...lines: string[]) {
  await openUpload(new File([lines.join('\n')], 'winter.csv'))
  return parseUpload(currentUpload.value)
}

function confirmImport(plan: object, choices: object = {}) {
  return runImport({
    plan: { changes: [], counts: [], listings: [], downloads: [], ...plan },
    shopListings: [],
    productCount: 6,
    shouldRemoveSamples: false,
    shouldDownloadImages: true,
    ...choices,
  })
}

function planListing(...urls: string[]) {
  const listing = { id: 'cap', title: 'Cap', options: [], variants: [], images: urls.map(url => ({ url })) }
  return { listings: [listing], downloads: urls }
}

t.beforeEach(() => {
  openAdmin({ may: ['stock'], samples: ['Tux', 'Whale'] })
  navigate('#import')
  currentToast.value = null
})

t.test('only a 404 means that the shop lacks an image', async t => {
  mockApi(...[200, 404, 503].map(status => new Response(null, { status })))
  t.equal(await adminImportTarget.hasImage('a'), true)
  t.equal(await adminImportTarget.hasImage('a'), false)
  await t.rejects(adminImportTarget.hasImage('a'), { reason: 'UNREACHABLE' })
})

t.test('an import goes on after a rejected change, and stops once it may change nothing', async t => {
  const send = () => adminImportTarget.send({ method: 'PUT', path: '/products', body: [] })
  mockApi(...[400, 403, 401].map(status => createFailure('REFUSED', {}, status)))
  assertShape(t, await send(), { error: { name: 'ApiRequestError', code: 400, reason: 'REFUSED', message: 'REFUSED' } })
  for (const status of [403, 401]) await t.rejects(send(), { status })
})

t.test('a file is compared with every page of products and listings', async t => {
  mockApi(page('CAP', cap), page('cap', { id: 'cap' }), page(null, mug), page(null, { id: 'mug' }))
  t.strictSame(await fetchProductsAndListings(), { products: [cap, mug], listings: [{ id: 'cap' }, { id: 'mug' }] })
})

t.test("a listing's variants share a preview row, with their new stock and each price change", async t => {
  const listing = { id: 'tee', title: 'Tee', variants: ['S', 'M', 'L', 'XL', 'XXL'].map(name => ({ name })) }
  const shopProducts = [
    { name: 'S', price: 10 },
    { name: 'M', price: 20 },
    { name: 'L', price: 30 },
  ]
  const changes = [
    { name: 'S', price: 11 },
    { name: 'M', price: 15 },
    { name: 'XL', price: 40, quantity: 3 },
    { name: 'XXL', price: 50, quantity: 4 },
  ]

  t.strictSame(buildPreviewRows({ changes, listings: [listing] }, shopProducts), [
    {
      key: 'listing tee',
      title: 'Tee',
      listing,
      isNew: false,
      restored: [],
      prices: [11, 15, 30, 40, 50],
      priceChanges: [
        { name: 'M', title: 'M', oldPrice: 20, newPrice: 15, ratio: -5 / 20 },
        { name: 'S', title: 'S', oldPrice: 10, newPrice: 11, ratio: 1 / 10 },
      ],
      newStock: 3 + 4,
    },
  ])
})

t.test('an upload opens its preview, and an invalid row holds up no other', async t => {
  const file = await upload('Name,Price,Quantity', 'HAT,ask us,2', 'CAP,12.50,4')
  t.strictSame([file.products, file.invalidRowCount], [[cap], 1])
  t.strictSame([currentUpload.value.file.name, location.hash], ['winter.csv', '#import/file'])
})

t.test("a sale price applies from its first day in the shop's time zone", async t => {
  const { products } = await upload(
    'Name,Regular price,Sale price,Date sale price starts',
    'CAP,12.50,9,2026-12-21',
    'HAT,14,11,2026-12-22',
  )
  t.strictSame(
    products.map(({ price }) => price),
    [9, 14],
  )
})

t.test("a price with more decimals than the shop's currency has is invalid", async t => {
  openAdmin({ currency: 'JPY' })
  const file = await upload('Name,Price', 'CAP,12.50', 'HAT,1400')
  t.strictSame([file.products, file.invalidRowCount], [[{ name: 'HAT', price: 1400 }], 1])
})

t.test('a file of more than 128 MB is rejected without being read', async t => {
  await openUpload({ name: 'huge.csv', size: 128 * 2 ** 20 + 1 })
  t.strictSame(parseUpload(currentUpload.value).errors, ['The file is larger than 128 MB.'])
})

t.test("a column's chosen role applies at once, and to later files only after it is remembered", async t => {
  const lines = ['Name,Price,Kiosk', 'CAP,12.50,14']
  await upload(...lines)
  setColumnRole(currentUpload.value, 'Kiosk', 'price')
  const chosen = currentUpload.value
  t.equal(parseUpload(chosen).products[0].price, 14)
  t.equal((await upload(...lines)).products[0].price, 12.5)

  rememberColumnRoles(chosen)
  t.equal((await upload(...lines)).products[0].price, 14)
})

t.test('a dragged file is accepted only from a user who manages stock, and only if no drop zone took it', async t => {
  Object.assign(document, { body: { classList: { toggle() {} } } })
  const isAccepted = (details: object = {}) => {
    const preventDefault = t.captureFn(() => {})
    handleFileDrop({ type: 'dragover', dataTransfer: { types: ['Files'] }, preventDefault, ...details })
    return preventDefault.calls.length > 0
  }

  t.ok(isAccepted())
  t.notOk(isAccepted({ defaultPrevented: true }))
  t.notOk(isAccepted({ dataTransfer: { types: ['text/plain'] } }))
  openAdmin({ may: ['orders'] })
  t.notOk(isAccepted())
})

t.test('an import saves its changes, keeps the samples, and opens its result', async t => {
  products.value = indexByName([{ name: 'Tux', price: 25.99, quantity: 90 }])
  const { requests } = mockApi(noInactiveProducts, { data: [{}] })
  await confirmImport({ changes: [cap] })

  t.strictSame(requests.slice(1), [['PUT /products', [cap]]])
  t.hasStrict(importRun.value, { state: 'finished', productCount: 6, skippedImageCount: 0 })
  t.equal(location.hash, '#import/open')
})

t.test("an import that removes the samples keeps one that the file names, without the sample's stock", async t => {
  products.value = indexByName([
    mug,
    { name: 'Tux', price: 25.99, quantity: 90 },
    { name: 'Whale', price: 34.5, quantity: 70 },
  ])
  const { requests } = mockApi(noInactiveProducts, { data: [{}] }, { data: {} }, { data: {} })
  await confirmImport({ changes: [{ name: 'Tux', price: 12.5 }] }, { shouldRemoveSamples: true })

  t.strictSame(requests.slice(2), [['POST /products/Tux/stock', { counted: 0, seen: 90 }], ['DELETE /products/Whale']])
})

t.test("images count as skipped if the user didn't agree to download them", async t => {
  mockApi(noInactiveProducts, { data: [{}] })
  await confirmImport(planListing('front', 'back'), { shouldDownloadImages: false })
  t.equal(importRun.value.skippedImageCount, 2)
})

t.test("an import asks for missing thumbnails after its downloads, and a failed image isn't a skipped one", async t => {
  const listing = { data: { version: 7, images: [], variants: [] } }
  const downloads = [{ data: { id: 'a' } }, createFailure('INVALID', {}, 400)]
  const { requests } = mockApi(noInactiveProducts, { data: [{}] }, ...downloads, listing, listing, { data: [] })
  await confirmImport(planListing('front', 'broken'))

  t.hasStrict(importRun.value, { result: { imageCount: 1, imageFailures: [{ url: 'broken' }] }, skippedImageCount: 0 })
  t.strictSame(requests.at(-1), ['GET /page/missing-thumbnails'])
})

t.test('an import is interrupted once the user may change nothing', async t => {
  mockApi(noInactiveProducts, createFailure('FORBIDDEN', {}, 403))
  await confirmImport({ changes: [cap] })
  t.hasStrict(importRun.value, { state: 'interrupted', error: { status: 403 } })
})

t.test('a second import is ignored while one is running', async t => {
  const { requests } = mockApi(noInactiveProducts, { data: [{}] })
  await Promise.all([confirmImport({ changes: [cap] }), confirmImport({ changes: [mug] })])
  t.strictSame(requests.slice(1), [['PUT /products', [cap]]])
})

t.test('an import that ends on another screen shows a toast, and its result opens on the next visit only', async t => {
  mockApi(noInactiveProducts)
  navigate('#orders')
  await confirmImport({})
  assertShape(t, [location.hash, currentToast.value?.message], ['#orders', /^The import has finished/])

  for (const hash of ['#import/open', '#import']) {
    navigate('#import')
    showUnseenOutcome()
    t.equal(location.hash, hash)
  }
})
