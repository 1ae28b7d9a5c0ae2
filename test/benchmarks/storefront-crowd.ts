/**
 * Measures how fast a product page is served while a crowd keeps reloading it during a flash sale, compared with a
 * cached product lookup, and how much memory the frontend needs. Run it on an idle Linux machine:
 *
 *     node test/benchmarks/storefront-crowd.ts [--buyers 2000] [--products 3000] [--rounds 5]
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { parseArgs } from 'node:util'
import { FlashSale } from '../support/scenarios/flash-sale.ts'
import { createImage } from '../support/store/store-setup.ts'
import { type BenchmarkShop, getMedian, reportResults, withBenchmarkShop } from './benchmark-shop.ts'
import { addSampleProducts, describeSampleProduct } from './sample-catalog.ts'

const unitCount = 200
const turnMs = 1000

/** `LP-01` is the product that `FlashSale` sells. */
const paths = { page: '/p/night-trains', lookup: '/products/LP-01', poll: '/store/stock?name=LP-01' }

const { values } = parseArgs({
  options: {
    buyers: { type: 'string', default: '2000' },
    products: { type: 'string', default: '3000' },
    rounds: { type: 'string', default: '5' },
  },
})

const buyerCount = Number(values.buyers)
const roundCount = Number(values.rounds)

await withBenchmarkShop(async target => {
  const arrivalWindowMs = roundCount * Object.keys(paths).length * turnMs
  const sale = new FlashSale({ ...target, buyerCount, unitCount, arrivalWindowMs })
  await sale.openStore()
  await stockStore(target)

  const url = new URL(target.url)
  const sockets = await openConnections(url)
  for (const path of Object.values(paths)) await measureRate(sockets, url, path)

  const [rounds] = await Promise.all([measureRounds(sockets, url), sale.run()])
  for (const socket of sockets) socket.destroy()

  const getRate = (name: keyof typeof paths) => ({ value: getMedian(rounds.map(round => round[name])) })
  const ratio = getMedian(rounds.map(({ page, lookup }) => page / lookup))
  const peakMiB = await target.readFrontendPeakMiB()

  console.log(`${buyerCount} buyers want ${unitCount} units. ${sale.soldOutWaitsMs.length} were told "sold out".`)
  reportResults({
    'Product pages per second': getRate('page'),
    'Product lookups per second': getRate('lookup'),
    'Stock polls per second': getRate('poll'),
    'Pages per lookup': { value: ratio },
    'Peak RSS of the frontend (MiB)': { value: peakMiB },
  })
})

async function stockStore(target: BenchmarkShop): Promise<void> {
  const uploads = await Promise.all(Array.from({ length: 4 }, () => target.shop.uploadImage(createImage(100_000))))
  const images = uploads.map(({ id }) => id)
  await addSampleProducts(target, [1, Number(values.products)], images)

  const variants = [{ name: 'LP-01', values: [] }]
  const listing = { id: 'night-trains', title: 'Night Trains', description: describeSampleProduct(0), variants, images }
  await target.put('/listings', { listings: [listing] })
}

async function openConnections({ hostname, port }: URL): Promise<Socket[]> {
  const sockets: Socket[] = []

  // Connecting one at a time can't overflow the server's backlog.
  while (sockets.length < buyerCount) {
    const socket = connect({ host: hostname, port: Number(port), noDelay: true })
    await once(socket, 'connect')
    sockets.push(socket)
  }

  return sockets
}

/** The paths take turns, so that they all meet the same phases of the sale and the same noise. */
async function measureRounds(sockets: readonly Socket[], url: URL): Promise<Record<keyof typeof paths, number>[]> {
  const rounds = []

  while (rounds.length < roundCount) {
    const page = await measureRate(sockets, url, paths.page)
    const lookup = await measureRate(sockets, url, paths.lookup)
    const poll = await measureRate(sockets, url, paths.poll)
    rounds.push({ page, lookup, poll })
  }

  return rounds
}

/** Returns the responses per second while every buyer requests `path` again and again. */
async function measureRate(sockets: readonly Socket[], { host }: URL, path: string): Promise<number> {
  const accept = path === paths.page ? 'text/html,*/*' : 'application/json'
  const headers = `host: ${host}\r\naccept: ${accept}\r\naccept-encoding: gzip, br\r\naccept-language: en`
  const request = Buffer.from(`GET ${path} HTTP/1.1\r\n${headers}\r\n\r\n`)
  const startedAtMs = performance.now()

  const counts = await Promise.all(sockets.map(socket => repeatRequest(socket, request, startedAtMs + turnMs)))
  return (counts.reduce((sum, count) => sum + count) * 1000) / (performance.now() - startedAtMs)
}

/**
 * Resolves with the number of responses. An HTTP library would cost more CPU than the server does, and then every path
 * would look equally fast.
 */
function repeatRequest(socket: Socket, request: Buffer, deadlineMs: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const onClose = () => reject(new Error('the shop closed a connection'))
    let count = 0
    let missingBytes = 0

    const onData = (chunk: Buffer) => {
      if (missingBytes === 0) missingBytes = readResponseLength(chunk)
      if (Number.isNaN(missingBytes))
        return reject(new Error(`unexpected response: ${chunk.toString('utf8', 0, 1000)}`))

      missingBytes -= chunk.length
      if (missingBytes > 0) return

      count++
      if (performance.now() < deadlineMs) return socket.write(request)

      socket.off('data', onData).off('close', onClose).off('error', reject)
      resolve(count)
    }

    if (socket.destroyed) return onClose()
    socket.on('data', onData).on('close', onClose).on('error', reject).write(request)
  })
}

/** Returns the bytes of headers and body together, or NaN unless the status is 200. */
function readResponseLength(firstChunk: Buffer): number {
  const bodyStart = firstChunk.indexOf('\r\n\r\n') + 4
  const head = firstChunk.toString('latin1', 0, bodyStart)

  return bodyStart + Number(/^HTTP\/1\.1 200 .*content-length: (\d+)/is.exec(head)?.[1])
}
