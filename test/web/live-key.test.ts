import t from 'tap'
import { createPage, launchBrowser, openPage } from '../support/browser.ts'
import { liveKey, startStripe, storeOptions, storeSettings } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

// Tests the admin over plain HTTP. To a browser, a host name is another computer, even if it leads to this one.
const browser = await launchBrowser('--host-resolver-rules=MAP shop.test 127.0.0.1')
const shop = new TestShop(t, storeOptions(await startStripe(t)))
await shop.up('--replicas', '1')
await shop.requestOrThrow('PUT', '/store', storeSettings)

const remoteUrl = shop.url.replace('127.0.0.1', 'shop.test')
const restrictedKey = liveKey.replace('sk_', 'rk_')

/** Returns a list that gets every request of the page that contains a live key. */
function watchForLiveKeys(page) {
  const requests = []
  page.on('request', request => {
    const content = JSON.stringify([request.url(), request.headers(), request.postData()])
    if (/[sr]k_live_/.test(content)) requests.push(`${request.method()} ${request.url()}`)
  })
  return requests
}

const findAdvice = page => page.getByText(/can’t be sent without HTTPS.*docs\/operations\/https\.md/).first()

t.test('the key form rejects a live key before it asks to go live, and takes a test key', async t => {
  const page = await openPage(t, browser, `${remoteUrl}/shop#token=${shop.adminToken}`)
  const leaks = watchForLiveKeys(page)
  const enterKey = async (key: string) => {
    await page.goto('about:blank')
    await page.goto(`${remoteUrl}/shop#settings/payments`)
    await page.getByLabel(/^Secret key/).fill(key)
    await page.keyboard.press('Enter')
  }

  for (const key of [liveKey, restrictedKey]) {
    await enterKey(key)
    await findAdvice(page).waitFor()
    t.equal(await page.getByRole('dialog').count(), 0)
  }

  await enterKey('sk_test_4eC39HqLyjWDarjt')
  await page.getByText('Stripe is connected in test mode.').waitFor()
  t.strictSame(leaks, [])
})

t.test("a live key that is pasted into another field isn't sent either", async t => {
  const guest = await createPage(t, browser)
  const owner = await openPage(t, browser, `${remoteUrl}/shop#token=${shop.adminToken}`)
  const leaks = [watchForLiveKeys(guest), watchForLiveKeys(owner)]

  await guest.goto(`${remoteUrl}/shop#settings`)
  await guest.getByLabel('Or enter an access token').fill(liveKey)
  await guest.keyboard.press('Enter')
  await findAdvice(guest).waitFor()

  await owner.goto(`${remoteUrl}/shop#settings/store`)
  await owner.getByLabel('Tagline').fill(restrictedKey)
  await owner.getByRole('button', { name: 'Save', exact: true }).click()
  await findAdvice(owner).waitFor()

  await owner.getByRole('button', { name: 'Discard' }).click()
  await findAdvice(owner).waitFor({ state: 'detached' })
  await owner.goto(`${remoteUrl}/shop#orders`)
  await owner.getByRole('searchbox').fill(liveKey)
  await findAdvice(owner).waitFor()

  t.strictSame(leaks, [[], []])
})

t.test("the email password and the bucket's key aren't sent", async t => {
  const page = await openPage(t, browser, `${remoteUrl}/shop#token=${shop.adminToken}`)
  const leaks = []
  page.on('request', request => request.postData()?.includes('hunter2') && leaks.push(request.url()))

  const email = { 'Sender address': 'shop@example.org', 'Outgoing mail server': '127.0.0.1', Password: 'hunter2' }
  const bucket = {
    'Bucket name': 'shop',
    Endpoint: 'http://127.0.0.1:1',
    'Access key ID': 'id',
    'Secret access key': 'hunter2',
  }
  for (const [section, fields] of Object.entries({ email, backups: bucket })) {
    await page.goto('about:blank')
    await page.goto(`${remoteUrl}/shop#settings/${section}`)
    for (const [label, value] of Object.entries(fields)) await page.getByLabel(new RegExp(`^${label}`)).fill(value)
    await page.keyboard.press('Enter')
    await findAdvice(page).waitFor()
  }

  t.strictSame(leaks, [])
})
