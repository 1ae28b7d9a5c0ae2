import { once } from 'node:events'
import { globSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tap'
import type { S3Server } from './s3-server.ts'
import type { TestShop } from './test-shop.ts'
import { waitFor } from './wait.ts'

/** After several failures in a row, the shop waits a minute before it tries again. */
const catchUpTimeoutMs = 180_000

/** Waits until the newest backup in `directory` has change files with every entry of the leader's log. */
export async function waitForStoredChanges(shop: TestShop, directory: string): Promise<void> {
  const hasEveryEntry = async () => {
    const newest = globSync('*.jsonl', { cwd: directory }).sort().at(-1) ?? ''
    const names = globSync(`${newest.replace('.jsonl', '.changes')}/*.jsonl`, { cwd: directory })
    const storedIndex = Math.max(...names.map(name => Number(name.split('-').at(-2))))
    const cluster = await shop.request('GET', '/cluster')
    const leader = cluster.data?.replicas.find(({ role }) => role === 'leader')
    const { data } = await shop.request('GET', '/backups')

    const isIdle = data?.destinations.every(({ isRunning, lagSeconds }) => !isRunning && lagSeconds === 0)
    return isIdle === true && leader !== undefined && storedIndex >= leader.lastIndex
  }

  await waitFor(`the changes to reach ${directory}`, hasEveryEntry, catchUpTimeoutMs)
}

/** Stands between a shop and its bucket. */
export class FaultyBucket {
  mode: 'works' | 'fails' | 'hangs' | 'loses responses' = 'works'
  requestCount = 0
  endpoint = ''
  readonly #server = createServer()

  static async start(t: Test | null, s3: S3Server): Promise<FaultyBucket> {
    const bucket = new FaultyBucket()
    bucket.#server.on('request', (incoming, response) => {
      const { mode } = bucket
      bucket.requestCount++
      if (mode === 'hangs') return
      if (mode === 'fails') return void response.writeHead(500).end()

      const { method, headers } = incoming
      const forwarded = request(s3.endpoint + incoming.url, { method, headers }, result => {
        if (mode === 'loses responses' && method === 'PUT') result.resume().once('end', () => response.destroy())
        else result.pipe(response.writeHead(result.statusCode ?? 502, result.headers))
      })
      incoming.pipe(forwarded).on('error', () => response.destroy())
    })

    await once(bucket.#server.listen(0, '127.0.0.1').unref(), 'listening')
    bucket.endpoint = `http://127.0.0.1:${(bucket.#server.address() as AddressInfo).port}`
    t?.teardown(() => bucket.repair())
    return bucket
  }

  /** Also ends the requests that hang. */
  repair(): void {
    this.mode = 'works'
    this.#server.closeAllConnections()
  }
}
