import { BazaarClient, type Listing } from '@bazaar/client'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { createPng, turnJpeg } from '../support/images.ts'
import { startStripe, TestStore } from '../support/test-store.ts'
import { waitFor } from '../support/wait.ts'

t.setTimeout(300_000)

const browser = await launchBrowser()
const store = new TestStore(t, await startStripe(t))
await store.start()
await store.open()

const client = new BazaarClient(store.url, { token: store.adminToken })
t.teardown(() => client.close())
await client.putProduct('CAFE', { title: 'Café Crème', price: 9, quantity: 5 })
await client.putProduct('LP-01', { title: 'Night Trains', price: 24, quantity: 5 })
const apiImage = await client.uploadImage(createPng(1200, 900))

const page = await openPage(t, browser, `${store.url}/shop#token=${store.adminToken}`)
await page.getByRole('link', { name: 'Products', exact: true }).first().click()

async function getListing(sku: string): Promise<Listing> {
  const listings: Listing[] = await store.requestOrThrow('GET', '/listings')
  return listings.find(({ variants }) => variants[0]?.name === sku) as Listing
}

const getWidths = async (sku: string) => (await getListing(sku)).images.map(({ width }) => width)

/** Returns the dimensions of a stored image and the opacity of its first pixel. */
function readImage(url: string | null | undefined): Promise<unknown> {
  return page.evaluate(`(async () => {
    const bitmap = await createImageBitmap(await (await fetch(${JSON.stringify(url)})).blob())
    const context = new OffscreenCanvas(1, 1).getContext('2d')
    context.drawImage(bitmap, 0, 0)
    return [bitmap.width, bitmap.height, context.getImageData(0, 0, 1, 1).data[3]]
  })()`)
}

async function dropFiles(files: Record<string, Buffer>): Promise<void> {
  const entries = Object.entries(files).map(([name, bytes]) => [name, bytes.toString('base64')])

  // A view takes drops only after it is painted. It captures them, so a drop that reaches `main` was too early.
  const dropScript = `(() => {
    const dataTransfer = new DataTransfer()
    for (const [name, base64] of ${JSON.stringify(entries)}) {
      const bytes = Uint8Array.from(atob(base64), character => character.charCodeAt(0))
      dataTransfer.items.add(new File([bytes], name, { type: 'image/' + name.split('.').at(-1) }))
    }

    const main = document.querySelector('main')
    const drop = new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true })
    main.ondrop = event => event.stopPropagation()
    main.dispatchEvent(drop)
    main.ondrop = null
    return drop.defaultPrevented
  })()`

  await waitFor('the view to take the files', () => page.evaluate<boolean>(dropScript))
}

await t.test('the admin makes the thumbnail of an image from the API', async t => {
  await waitFor(
    'the thumbnail',
    async () => (await store.requestOrThrow('GET', '/page/missing-thumbnails')).length === 0,
  )
  t.strictSame(await readImage(`${apiImage.url}/thumbnail`), [600, 450, 255])
})

await t.test('files that are dropped on Products are matched by name, turned, and shrunk', async t => {
  const photo = await page.evaluate<string>(
    `Object.assign(document.createElement('canvas'), { width: 2000, height: 1000 }).toDataURL('image/jpeg').split(',')[1]`,
  )
  const records = Array.from({ length: 11 }, (_, index) => [`lp-01-${index + 1}.png`, createPng(index + 1, 1)])

  await page.getByRole('button', { name: 'Add images' }).waitFor()
  await dropFiles({
    'cafe-creme_back.png': createPng(800, 800, '00000000'),
    'Cafe Creme.jpeg': turnJpeg(Buffer.from(photo, 'base64')),
    'cafe-3.heic': Buffer.from('not readable'),
    '<b>IMG 42.png': createPng(1, 1),
    ...Object.fromEntries(records),
  })

  const dialog = page.getByRole('dialog')
  const confirm = dialog.getByRole('button', { name: 'Add 13 images' })
  await confirm.waitFor()
  t.match(await dialog.getByRole('alert').textContent(), /No product has.*<b>IMG 42\.png.*up to 10.*lp-01-11\.png/s)
  t.strictSame(await findAccessibilityViolations(page), [])

  // Someone else adds an image while the preview is open.
  await store.requestOrThrow('PUT', `/listings/${(await getListing('LP-01')).id}`, { images: [apiImage.id] })
  await pressButton(confirm)
  await dialog.getByText('11 images added.').waitFor()
  t.match(await dialog.getByRole('alert').textContent(), /lp-01-10\.png.*can’t read this file.*cafe-3\.heic/s)
  await pressButton(dialog.getByRole('button', { name: 'Close' }))

  const [cover, back] = (await getListing('CAFE')).images
  t.strictSame(await readImage(cover?.url), [800, 1600, 255])
  t.strictSame(await readImage(cover?.thumbnailUrl), [300, 600, 255])
  t.strictSame(await readImage(back?.thumbnailUrl), [600, 600, 0])
  t.strictSame(await getWidths('LP-01'), [1200, 1, 2, 3, 4, 5, 6, 7, 8, 9])
})

await t.test("a product's images are added, reordered and removed, by keyboard too", async t => {
  await page.getByRole('link', { name: 'Café Crème' }).click()
  const list = page.getByRole('list', { name: 'Images' })
  await list.waitFor()

  await dropFiles({ 'a.png': createPng(30, 30), 'b.png': createPng(40, 40), 'c.png': createPng(40, 40) })
  await page.getByText('This product already has this image.').waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  await pressButton(list.getByRole('button', { name: 'Move image 4 earlier' }))
  await list.locator(':focus[aria-label="Move image 3 earlier"]').waitFor()
  await pressButton(list.getByRole('button', { name: 'Make cover: image 3' }))
  await pressButton(list.getByRole('button', { name: 'Remove image 2' }))
  await list.getByRole('listitem').nth(2).dragTo(list.getByRole('listitem').nth(1))

  await pressButton(page.getByRole('button', { name: 'Save', exact: true }))
  await waitFor('the listing to be saved', async () => (await getWidths('CAFE')).length === 3)
  t.strictSame(await getWidths('CAFE'), [40, 30, 800])
})

t.strictSame(browserErrors, [])
