import { recordPaths, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { createPng, readPhoto } from '../../../../../../test/support/images.ts'
import { createTempDirectory } from '../../../../../../test/support/temp-directory.ts'
import { BrandImages } from '../../../../src/features/online-store/images/brand-images.ts'
import {
  ImageMaintenance,
  type ImageUse,
  unusedImageGraceMs,
} from '../../../../src/features/online-store/images/image-maintenance.ts'
import { getImagePath, getSkuImageId } from '../../../../src/features/online-store/images/image-records.ts'
import { ProductImages } from '../../../../src/features/online-store/images/product-images.ts'
import { FakeRecordLog, startStoreServer } from '../../../fixtures/store-servers.ts'

const png = createPng(800, 400)
const thumbnail = createPng(600, 300)
const dataDirectories = [createTempDirectory(), createTempDirectory()] as const

async function setUp(t: Test) {
  const log = new FakeRecordLog()

  // Neither server has the leader, so only the test runs the maintenance.
  const start = async (dataDirectory: string) => {
    const { shared } = await startStoreServer(t, log, { stripeUrl: 'http://127.0.0.1:1', number: 2, dataDirectory })
    return { records: shared.records, images: new ProductImages(shared.records) }
  }
  const [{ records, images }, other] = await Promise.all([start(dataDirectories[0]), start(dataDirectories[1])])

  const listings: ImageUse[] = []
  let time = 0
  const maintenance = new ImageMaintenance({
    isClockTrusted: () => true,
    records,
    images,
    listings: { listSaved: () => listings },
    clock: systemClock,
    wallClock: () => time,
  })

  const sweepAfter = (elapsedMs: number) => {
    time += elapsedMs
    return maintenance.sweep()
  }

  return {
    log,
    records,
    images,
    otherImages: other.images,
    refreshOther: () => other.records.refresh(),
    listings,
    maintenance,
    sweepAfter,
  }
}

t.test('the maintenance of a shop without images writes nothing', async t => {
  const { log, maintenance } = await setUp(t)

  await maintenance.measure()
  await maintenance.sweep()
  t.equal(log.entries.length, 0)
})

t.test('an image is deleted a grace period after the last listing stopped using it', async t => {
  const { log, images, listings, sweepAfter } = await setUp(t)
  const { id } = await images.add(png)
  await images.setThumbnail(id, thumbnail)
  await sweepAfter(0)

  listings.push({ images: [], variants: [{ name: 'A', image: id }] }, { images: [id], variants: [] })
  for (const user of ['two listings', 'a variant']) {
    await sweepAfter(unusedImageGraceMs)
    await sweepAfter(unusedImageGraceMs)
    t.ok(images.describe(id), `it stays for ${user}`)
    listings.pop()
  }

  await sweepAfter(0)
  await sweepAfter(unusedImageGraceMs - 1)
  t.ok(images.describe(id))

  await sweepAfter(1)
  t.strictSame([...log.records.keys()], [])
  await t.rejects(images.retain([id]), { reason: 'INVALID', message: /upload it again/ })
})

for (const action of ['uploads', 'saves'] as const) {
  t.test(`an image stays if an editor on another server ${action} it while it's being deleted`, async t => {
    const { log, images, otherImages, refreshOther, sweepAfter } = await setUp(t)
    const { id } = await images.add(png)
    await sweepAfter(0)
    await refreshOther()

    log.beforeNextWrite = async () =>
      void (await (action === 'uploads' ? otherImages.add(png) : otherImages.retain([id])))
    await sweepAfter(unusedImageGraceMs)
    await sweepAfter(0)

    t.equal(log.rejectedCount, 1)
    t.strictSame((await images.read(id))?.bytes, png)
  })
}

t.test("a SKU's own image stays until a saved listing has the SKU but not the image", async t => {
  const { images, listings, sweepAfter } = await setUp(t)
  const skus = ['UNSAVED', 'KEPT', 'DROPPED']
  for (const sku of skus) await images.writeSkuImage(sku, png)
  listings.push({ images: [getSkuImageId('KEPT')], variants: [{ name: 'KEPT' }, { name: 'DROPPED' }] })

  await sweepAfter(0)
  await sweepAfter(unusedImageGraceMs)
  t.strictSame(
    skus.filter(sku => images.findSkuImage(sku)),
    ['UNSAVED', 'KEPT'],
  )
})

t.test("an older release's images are measured, and a damaged one is still served", async t => {
  const { log, records, images, maintenance } = await setUp(t)
  const damaged = Buffer.from('ffd8ff01', 'hex')
  await records.write([
    { path: getImagePath(getSkuImageId('LP')), body: png },
    { path: getImagePath(getSkuImageId('CD')), body: damaged },
  ])

  await maintenance.measure()
  await maintenance.measure()
  t.hasStrict(images.findSkuImage('LP'), { width: 800, height: 400, thumbnailUrl: null })
  t.strictSame((await images.read(getSkuImageId('CD')))?.bytes, damaged)
  t.equal(log.entries.length, 2, 'each is measured once')
})

t.test("a replaced image never gets the old image's thumbnail", async t => {
  const { log, images, otherImages } = await setUp(t)
  const id = getSkuImageId('LP')
  await images.writeSkuImage('LP', png)
  const oldVersion = images.getImageVersion(id)
  await images.setThumbnail(id, thumbnail, oldVersion)

  log.beforeNextWrite = () => otherImages.writeSkuImage('LP', createPng(900, 900))
  await t.rejects(images.setThumbnail(id, thumbnail, oldVersion), { reason: 'CHANGED' })
  t.notOk(log.records.has(recordPaths.imageThumbnails + id))
})

t.test('an image that was marked while the clock was ahead gets a new grace period', async t => {
  const { images, sweepAfter } = await setUp(t)
  const { id } = await images.add(png)
  await sweepAfter(100 * unusedImageGraceMs)
  await sweepAfter(-100 * unusedImageGraceMs)
  t.ok(images.describe(id))

  await sweepAfter(unusedImageGraceMs)
  t.notOk(images.describe(id))
})

t.test('more images than one log entry covers are all measured, marked and deleted', async t => {
  const { log, records, listings, maintenance, sweepAfter } = await setUp(t)
  const names = Array.from({ length: 51 }, (_, index) => `LP-${index}`)
  await records.write(names.map(name => ({ path: getImagePath(getSkuImageId(name)), body: png })))
  listings.push({ images: [], variants: names.map(name => ({ name })) })

  await maintenance.measure()
  await sweepAfter(0)
  t.strictSame(
    log.entries.slice(1).map(writes => writes.length),
    [50, 1, 50, 1],
  )

  await sweepAfter(unusedImageGraceMs)
  t.strictSame([...log.records.keys()], [])
})

t.test('photos that an earlier release stored are served without their location', async t => {
  const { records, images } = await setUp(t)
  const id = getSkuImageId('MUG')
  const serve = async (body: Buffer) => {
    const paths = [getImagePath(id), recordPaths.imageThumbnails + id, `${recordPaths.brandImages}logo`]
    await records.write(paths.map(path => ({ path, body })))
    const served = [await images.read(id), await images.readThumbnail(id), await new BrandImages(records).read('logo')]
    return served.map(image => image?.bytes ?? null)
  }

  for (const type of ['jpg', 'png', 'webp']) {
    t.strictSame(await serve(readPhoto(`located.${type}`)), Array(3).fill(readPhoto(`plain.${type}`)), type)
  }

  const cutOff = (name: string) => readPhoto(name).subarray(0, readPhoto(name).indexOf('IEND'))
  t.strictSame(await serve(cutOff('plain.png')), Array(3).fill(cutOff('plain.png')), 'damaged, without metadata')
  t.strictSame(await serve(cutOff('turned.png')), [null, null, null], "damaged, with metadata that can't be removed")

  const located = readPhoto('located.jpg')
  const pixelsEnd = located.lastIndexOf(Buffer.from('ffd9ffd8', 'hex'))
  t.strictSame((await serve(located.subarray(0, pixelsEnd)))[0], readPhoto('plain.jpg'), 'a JPEG without its end')
})
