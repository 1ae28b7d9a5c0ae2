import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmdirSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { StripeServer } from '../support/mocks/stripe-api/stripe-server.ts'
import { type ShopResponse, ShopServer } from '../support/store/shop-server.ts'
import { addProduct, createImage, openStore, servesImage, storeArgs } from '../support/store/store-setup.ts'
import { waitFor } from '../support/wait.ts'

const diskMegabytes = 96
const imageBytes = 1_000_000

/** Too little for another image, even if the replicas erase a copy, but enough for orders and buyers' details. */
const finalFreeBytes = 7_500_000

const skip = process.getuid?.() !== 0 && 'only root can mount a small disk'

t.setTimeout(300_000)

t.test('an upload that would fill the disk is rejected, and orders go on', { skip }, async t => {
  const disk = mkdtempSync(join(tmpdir(), 'bz-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMegabytes}m`, 'tmpfs', disk])

  const stripe = await StripeServer.start()
  const environment = { BAZAAR_STRIPE_URL: stripe.url }
  const server = new ShopServer({ args: storeArgs, environment, parentDirectory: disk })
  t.teardown(async () => {
    await Promise.all([server.destroy(), stripe.stop()])
    execFileSync('umount', ['--lazy', disk])
    rmdirSync(disk)
  })

  await server.start()
  await addProduct(server, 'LP', 10_000)
  await openStore(server)

  const image = createImage(imageBytes)
  const upload = (index: number) => server.request('PUT', `/products/POSTER-${index}/picture`, { body: image })
  const placeOrder = () => server.requestOrThrow('POST', '/orders', { body: { name: 'LP', quantity: 1 } })

  let storedCount = 0
  let rejection: ShopResponse | undefined
  while (rejection === undefined && storedCount < diskMegabytes) {
    await addProduct(server, `POSTER-${storedCount}`, 1)
    const [response] = await Promise.all([upload(storedCount), placeOrder()])
    if (response.status === 200) storedCount++
    else rejection = response
  }

  t.comment(`upload ${storedCount + 1} was rejected: ${rejection?.bytes}`)
  t.match(rejection?.error, { message: /disk/ })
  t.ok(storedCount > 0 && (await servesImage(server, `POSTER-${storedCount - 1}`, image)), 'stored images are served')

  // The replicas share the disk, so whether the last image fits depends on which of them writes first.
  const { bavail, bsize } = statfsSync(disk)
  writeFileSync(join(disk, 'ballast'), Buffer.alloc(Math.max(bavail * bsize - finalFreeBytes, 0)))

  for (let round = 0; round < 3; round++) {
    const [response] = await Promise.all([upload(storedCount), ...Array.from({ length: 50 }, placeOrder)])
    t.equal(response.status, rejection?.status, 'orders succeed while the upload is rejected again')
  }

  const body = { lines: [{ name: 'LP', quantity: 1 }] }
  const { page } = (await server.requestOrThrow('POST', '/checkout', { body, token: null })).data
  stripe.pay(page)
  await waitFor('the payment', async () => (await server.request('GET', `/checkout/${page}`)).data?.state === 'paid')

  for (let index = 0; index < storedCount; index++) {
    await server.requestOrThrow('DELETE', `/products/POSTER-${index}/picture`)
  }
  await waitFor('deleted images to make room', async () => (await upload(storedCount)).status === 200)
})
