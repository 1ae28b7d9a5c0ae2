import type { Request } from 'playwright-core'
import t, { type Test } from 'tap'
import { launchBrowser, openPage } from '../support/browser.ts'
import { buy } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Tests in Chromium what other browsers, older ones, and zoomed windows depend on.
const browser = await launchBrowser()
const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store)
const { name, cart } = await store.addProduct({ quantity: 50 })
for (let count = 0; count < 8; count++) await buy(store, stripe, cart)

async function openAdmin(t: Test, view: string, viewport = { width: 1280, height: 800 }) {
  const page = await openPage(t, browser, `${store.url}/shop#token=${store.adminToken}`, { viewport, locale: 'en-US' })
  await page.getByRole('link', { name: 'Ship' }).first().waitFor()
  await page.goto(`${store.url}/shop#${view}`)
  return page
}

t.test('the cart and the admin work without the APIs that Safari 15 and 16 lack', async t => {
  const page = await openAdmin(t, 'orders')
  await page.addInitScript('delete AbortSignal.timeout; delete Map.groupBy; delete URL.canParse')
  await page.reload()
  await page.getByText('To ship').first().waitFor()
  t.strictSame(
    await page.evaluate(
      `[URL.canParse('x'), URL.canParse('x', origin), ...Map.groupBy([1, 2, 3], n => n % 2).values()]`,
    ),
    [false, true, [1, 3], [2]],
  )

  await page.goto(`${store.url}/cart?add=${name}`)
  await page.getByRole('button', { name: 'Order and pay' }).waitFor()
  t.equal(await page.locator('.script-error').count(), 0)
})

t.test('a script error is shown as one, and not as an outage', async t => {
  for (const api of ['window.AbortController', 'Intl.DisplayNames = Intl.DateTimeFormat', 'Intl.PluralRules']) {
    const page = await openPage(t, browser, store.url)
    await page.addInitScript(`${api} = undefined`)

    for (const path of ['/shop', `/cart?add=${name}`]) {
      await page.goto(store.url + path)
      await page.getByText('This page isn’t working properly').waitFor()
      t.equal(await page.getByText('reach').count(), 0, `${path} without ${api}`)
    }
  }
})

t.test('the event streams close for printing, and a slip takes one sheet from a tall window', async t => {
  const page = await openAdmin(t, 'ship/slips', { width: 1280, height: 2000 })
  const streams = new Set<Request>()
  page.on(
    'response',
    response => /event-stream/.test(response.headers()['content-type']) && streams.add(response.request()),
  )
  page.on('requestfailed', request => streams.delete(request))
  await page.reload()
  await waitFor('both streams', () => streams.size === 2)

  await page.evaluate('void (window.print = () => {})')
  await page.getByRole('button', { name: 'Print' }).click()
  await waitFor('the streams to close', () => streams.size === 0)
  await page.evaluate(`dispatchEvent(new Event('afterprint'))`)
  await waitFor('the streams to open again', () => streams.size === 2)

  await page.emulateMedia({ media: 'print' })
  const letterHeightPx = 950
  t.ok((await page.locator('.slip').first().boundingBox()).height < letterHeightPx)
})

t.test("a response that was read to its end doesn't show as canceled", async t => {
  const page = await openAdmin(t, 'products')
  const outcomes: string[] = []
  const record = (request: Request) => request.method() === 'PUT' && outcomes.push(request.failure()?.errorText ?? 'ok')
  page.on('requestfinished', record).on('requestfailed', record)

  // Chromium misreports only some requests, so one save isn't enough.
  const saveCount = 30
  const price = page.getByLabel('Price of').first()
  for (let count = 1; count <= saveCount; count++) {
    await price.fill(`20.${count + 10}`)
    await price.press('Enter')
    await waitFor('the request to end', () => outcomes.length === count)
  }
  t.strictSame(outcomes, Array(saveCount).fill('ok'))
})

t.test('a launch date without a time is an error, and Discard clears it', async t => {
  for (const view of ['settings/store', `products/${name}`]) {
    const page = await openAdmin(t, view)
    const field = page.getByLabel('Launch time')
    await field.pressSequentially('06062035')
    await page.getByRole('button', { name: 'Save', exact: true }).click()
    await page.getByText('Enter both a date and a time').waitFor()
    t.ok(await field.evaluate(input => input.validity.badInput), 'the date stays')

    await page.getByRole('button', { name: 'Discard' }).click()
    await page.getByText('Unsaved changes').waitFor({ state: 'detached' })
    t.notOk(await field.evaluate(input => input.validity.badInput))
  }
})

t.test("a download's URL outlasts the click", async t => {
  const page = await openAdmin(t, 'products')
  await page.evaluate('void (URL.revokeObjectURL = url => { window.revoked = url })')
  await page.getByRole('button', { name: 'Export' }).click()
  await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Download CSV' }).click()])
  t.equal(await page.evaluate('window.revoked'), undefined)
})

t.test('at 200% zoom, no sticky bar hides the focused control', async t => {
  const findHiddenControl = `new Promise(requestAnimationFrame).then(() => {
    const control = document.activeElement
    const { x, y, width, height } = control.getClientRects()[0]
    const isShown = control.parentElement.contains(document.elementFromPoint(x + width / 2, y + height / 2))
    return isShown || control === document.body ? [] : [control.outerHTML]
  })`

  for (const view of ['ship', 'orders', 'products', 'settings/store']) {
    const page = await openAdmin(t, view, { width: 640, height: 360 })
    await page.locator('main input:visible').first().waitFor()
    if (view === 'settings/store') await page.getByLabel('Tagline').fill('Unsaved')

    const hidden = []
    for (const key of [...Array(25).fill('Tab'), ...Array(25).fill('Shift+Tab')]) {
      await page.keyboard.press(key)
      hidden.push(...(await page.evaluate(findHiddenControl)))
    }
    t.strictSame(hidden, [], view)
  }
})
