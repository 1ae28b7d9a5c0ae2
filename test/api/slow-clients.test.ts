import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FrontendClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import t from 'tap'
import { measureSlowdown } from '../support/wait.ts'

const skip = process.env.BAZAAR_SOAK !== '1' && 'needs a shop with 100,000 products; with --soak'
const readers = 600
const watchMs = 20_000

t.test(
  'who asks for a long list and never reads it costs little memory, and others are answered',
  { skip },
  async t => {
    const data = mkdtempSync(join(tmpdir(), 'bazaar-unread-'))
    t.teardown(() => rmSync(data, { recursive: true }))
    const products = Array.from({ length: 100_000 }, (_, at) => {
      return { name: `SKU-${at}`, title: `The product with number ${at}`, price: 9.5, quantity: 1000 }
    })
    const cluster = await startCluster({ data, products, restock: 0 })
    const shop = new FrontendClient(cluster.url)
    t.teardown(() => cluster.stop())
    t.teardown(() => shop.close())

    const memory = async () => {
      const { processes } = await cluster.status()
      return processes.find(({ name }) => name === 'frontend-1')?.rssMiB ?? 0
    }

    // One who reads it all, as a storefront does.
    t.equal((await shop.products()).length, products.length)
    const before = await memory()

    const { hostname, port } = new URL(cluster.url)
    // Each from an address of its own: of one alone, the shop serves only a few.
    const sockets = Array.from({ length: readers }, (_, at) => {
      const localAddress = `127.1.${at >> 8}.${at & 255}`
      const socket = connect({ port: Number(port), host: hostname, localAddress })
      socket.write(`GET /products HTTP/1.1\r\nhost: ${hostname}:${port}\r\n\r\n`)
      return socket.on('error', () => {})
    })

    let most = before
    let longestMs = 0
    for (const endMs = performance.now() + watchMs; performance.now() < endMs; ) {
      const name = `SKU-${Math.floor(Math.random() * products.length)}`
      const beganMs = performance.now()
      await shop.product(name)
      longestMs = Math.max(longestMs, performance.now() - beganMs)

      // Each order makes another list.
      await shop.order({ name, quantity: 1 }, randomUUID())
      most = Math.max(most, await memory())
    }

    for (const socket of sockets) socket.destroy()
    t.comment(`${readers} readers: ${before} MiB before, ${most} MiB at most`)
    t.comment(`the longest look-up took ${longestMs.toFixed()} ms`)
    t.ok(most - before <= 100, `${most - before} MiB more`)
    t.ok(longestMs <= 300 * measureSlowdown(), `${longestMs.toFixed()} ms`)
  },
)
