import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { S3Server, s3SkipReason } from '../support/s3-server.ts'
import { TestShop } from '../support/test-shop.ts'

const browser = await launchBrowser()

t.test("the admin warns of backups on the data's own disk", async t => {
  const shop = new TestShop(t, { environment: { BAZAAR_REPLICAS: '1' } })
  await shop.up('--backup-to', 'backups')

  const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)
  await page.getByRole('link', { name: 'Settings' }).first().press('Enter')
  await page.getByRole('link', { name: 'Backups', exact: true }).press('Enter')
  await page.getByText('The last backup is on the same disk').waitFor()
  t.equal(await page.locator('.backup-destination').getByText('Needs attention').count(), 1)
})

t.test('the owner sets up a bucket, downloads a backup, and removes the bucket', { skip: s3SkipReason }, async t => {
  const s3 = await S3Server.start()
  t.teardown(() => s3.stop())

  const shop = new TestShop(t)
  Object.assign(shop.environment, { BAZAAR_REPLICAS: '1', AWS_ENDPOINT_URL_S3: s3.endpoint })
  await shop.up()

  const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)
  await page.getByRole('link', { name: 'Settings' }).first().press('Enter')
  await page.getByRole('link', { name: 'Backups', exact: true }).press('Enter')

  const press = (name: string) => pressButton(page.getByRole('button', { name, exact: true }))
  const field = (label: string) => page.getByRole('textbox', { name: new RegExp(`^${label}`) })

  await page.getByLabel('Provider').selectOption('Other')
  await field('Region').waitFor()
  await field('Bucket name').fill(s3.bucket)
  await field('Endpoint').fill(s3.endpoint)
  await field('Access key ID').fill(s3.accessKeyId)
  await field('Secret access key').fill('wrong')
  await press('Save bucket')
  await field('Secret access key').and(page.locator('[aria-invalid]:focus')).waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  await field('Secret access key').fill(s3.secretAccessKey)
  await press('Save bucket')
  await page.getByText('Verified', { exact: true }).waitFor()
  await page.getByRole('list', { name: 'Stored backups' }).waitFor()
  await page.getByText('All backed up').waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  await t.test('editing keeps the secret without showing it', async t => {
    await press('Edit')
    t.equal(await field('Secret access key').inputValue(), '')

    await field('Folder').fill('north')
    await press('Save bucket')
    await page.getByText(`s3://${s3.bucket}/north`, { exact: true }).waitFor()
    await page.getByText('Verified', { exact: true }).waitFor()
    t.ok(readdirSync(s3.bucketDirectory).includes('north'))
  })

  await t.test('a download works with and without a file picker', async t => {
    // A test can't operate the real picker, so this one returns a file in the browser's private file system.
    const openFile = "navigator.storage.getDirectory().then(root => root.getFileHandle('backup', { create: true }))"
    await page.evaluate(`void (window.showSaveFilePicker = () => ${openFile})`)
    await press('Download backup')
    await page.getByText('Backup downloaded').waitFor()
    t.match(await page.evaluate(`${openFile}.then(handle => handle.getFile()).then(file => file.text())`), 'Tux')

    await page.evaluate('window.showSaveFilePicker = undefined')
    const [download] = await Promise.all([page.waitForEvent('download'), press('Download backup')])
    t.match(readFileSync(await download.path(), 'utf8'), 'Tux')
  })

  await page.goto(`${shop.url}/shop#home/setup`)
  await page.getByRole('link', { name: 'Done: Turn on backups' }).press('Enter')

  await press('Remove')
  await press('Stop backups')
  await page.getByRole('heading', { name: 'Back up to cloud storage' }).waitFor()
  t.strictSame((await shop.request('GET', '/backups')).data.destinations, [])
  t.strictSame(browserErrors, [])
})
