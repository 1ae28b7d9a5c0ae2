import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '@bazaar/cluster'
import type { Page } from 'playwright-core'
import { isSoak } from './soak.ts'

const clientCount = 3

/** The admin's load test buys this product too, because it has the most stock. Both then wait for the same orders. */
const productName = 'Tux'
const retryDelayMs = 20
const pollIntervalMs = 100

/** How long the status headline may lag behind the cluster. Only a soak checks that it updates quickly. */
const maxStaleMs = isSoak ? 2000 : 60_000

/** Runs clients that are independent of the admin, and measures how long they wait for responses. */
export class LatencyProbe {
  #maxLatencyMs = 0
  #isStopped = false
  readonly #url: string
  readonly #pendingRequests = new Set<{ startedAtMs: number }>()
  readonly #clients: Promise<unknown>

  constructor(url: string) {
    this.#url = url
    this.#clients = Promise.all(Array.from({ length: clientCount }, () => this.#runClient()))
  }

  /** Returns the longest wait since the previous call, including requests that are still pending. */
  takeMaxLatencyMs(): number {
    const now = performance.now()
    const pendingWaitsMs = [...this.#pendingRequests].map(({ startedAtMs }) => now - startedAtMs)
    const maxLatencyMs = Math.max(this.#maxLatencyMs, ...pendingWaitsMs)
    this.#maxLatencyMs = 0

    return maxLatencyMs
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#clients
  }

  async #runClient(): Promise<void> {
    while (!this.#isStopped) {
      await this.#measureRequest('GET', `/products/${productName}`)
      for (const type of ['buy', 'sell']) {
        await this.#measureRequest('POST', '/orders', { name: productName, quantity: 1, type })
      }
    }
  }

  async #measureRequest(method: string, path: string, body?: unknown): Promise<void> {
    const headers = { 'content-type': 'application/json', 'idempotency-key': crypto.randomUUID() }
    const request = body === undefined ? { method } : { method, headers, body: JSON.stringify(body) }
    const pending = { startedAtMs: performance.now() }
    this.#pendingRequests.add(pending)

    while (!(await tryRequest(this.#url + path, request))) await sleep(retryDelayMs)

    this.#maxLatencyMs = Math.max(this.#maxLatencyMs, performance.now() - pending.startedAtMs)
    this.#pendingRequests.delete(pending)
  }
}

/** Returns false if the request should be retried. */
async function tryRequest(url: string, request: RequestInit): Promise<boolean> {
  try {
    const response = await fetch(url, request)
    await response.text()
    return response.status < 500
  } catch {
    return false
  }
}

/** Compares the admin's status headline with the cluster's status. Describes the mismatch, or returns null. */
export async function findFalseHeadline(page: Page, cluster: Cluster): Promise<string | null> {
  const headline = (await page.locator('.system-status h2').textContent()) ?? ''
  const { leader, processes } = await cluster.status()
  const isUp = (prefix: string) =>
    processes.some(({ name, appliedIndex }) => name.startsWith(prefix) && appliedIndex !== null)

  const shownLeader = /(order-\d)(?: leads|, which leads)/.exec(headline)?.[1]
  const shownAsDown = /Down: ([^.]+)\./.exec(headline)?.[1]?.split(', ') ?? []
  if (/catalog is down/.test(headline)) shownAsDown.push('catalog')

  if (shownLeader !== undefined && leader !== null && shownLeader !== leader) return `${headline} But ${leader} leads.`

  const runningProcess = shownAsDown.find(isUp)
  return runningProcess === undefined ? null : `${headline} But ${runningProcess} is up.`
}

/** Keeps checking the status headline. The returned function stops and lists the headlines that stayed false. */
export function watchStatusHeadline(page: Page, cluster: Cluster): () => Promise<string[]> {
  const staleHeadlines = new Set<string>()
  let isStopped = false
  let lastTrueAtMs = performance.now()

  const watch = async () => {
    while (!isStopped) {
      const mismatch = await findFalseHeadline(page, cluster)
      if (mismatch === null) lastTrueAtMs = performance.now()
      else if (performance.now() - lastTrueAtMs > maxStaleMs) staleHeadlines.add(mismatch)

      await sleep(pollIntervalMs)
    }
  }

  const watching = watch()

  return async () => {
    isStopped = true
    await watching
    return [...staleHeadlines]
  }
}
