import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import { type Cluster, type ClusterOptions, startCluster } from '@bazaar/cluster'
import { StripeServer } from '../support/mocks/stripe-api/stripe-server.ts'
import { createTempDirectory } from '../support/temp-directory.ts'

export interface BenchmarkShop {
  readonly cluster: Cluster
  readonly url: string
  readonly ownerToken: string
  /** A client with the owner's token. */
  readonly shop: BazaarClient
  readonly stripe: StripeServer
  /** Sends JSON or a file as the owner, and returns the `data` of the response. */
  put(path: string, body: object): Promise<unknown>
  readFrontendPeakMiB(): Promise<number>
}

/** Runs `measure` on a new shop in front of the Stripe mock, and then removes the shop. */
export async function withBenchmarkShop<Result>(
  measure: (shop: BenchmarkShop) => Promise<Result>,
  options: Omit<ClusterOptions, 'data'> = {},
): Promise<Result> {
  const stripe = await StripeServer.start()
  process.env.BAZAAR_STRIPE_URL = stripe.url

  const directory = createTempDirectory()
  const cluster = await startCluster({
    data: join(directory, 'data'),
    products: [],
    currency: 'EUR',
    port: 0,
    ...options,
  }).catch(async error => {
    await stripe.stop()
    throw error
  })
  const { url, adminToken: ownerToken } = cluster
  const shop = new BazaarClient(url, { token: ownerToken, timeoutMs: 60_000 })

  const put = async (path: string, body: object) => {
    const headers = { authorization: `Bearer ${ownerToken}` }
    const bytes = body instanceof Uint8Array ? Buffer.from(body) : JSON.stringify(body)
    const response = await fetch(url + path, { method: 'PUT', headers, body: bytes })
    if (!response.ok) throw new Error(`PUT ${path} failed: ${await response.text()}`)

    return ((await response.json()) as { data: unknown }).data
  }

  // The kernel tracks the peak, which sampling could miss.
  const readFrontendPeakMiB = async () => {
    const frontend = (await cluster.status()).processes.find(({ name }) => name === 'frontend-1')
    const peakKiB = /^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${frontend?.pid}/status`, 'utf8'))?.[1]
    return Math.round(Number(peakKiB) / 1024)
  }

  try {
    return await measure({ cluster, url, ownerToken, shop, stripe, put, readFrontendPeakMiB })
  } finally {
    await shop.close()
    await cluster.stop()
    await stripe.stop()
  }
}

/** Prints a table with three significant digits. `rows` maps each row's label to its values by column. */
export function reportResults(rows: Readonly<Record<string, Readonly<Record<string, number>>>>): void {
  const round = (values: Readonly<Record<string, number>>) =>
    Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Number(value.toPrecision(3))]))

  console.table(Object.fromEntries(Object.entries(rows).map(([label, values]) => [label, round(values)])))
}

export function getMedian(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN
}
