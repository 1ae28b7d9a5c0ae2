import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '@bazaar/cluster'
import type { Page } from 'playwright-core'

const customers = 3

/** The product of which there is most, which the page buys too: a product whose order is in doubt keeps who looks at it waiting. */
const name = 'Tux'
const askAgainMs = 20
const lookEveryMs = 100

/** What is said may be as old as this, on a busy machine. */
const staleMaxMs = 2000

/** Customers who know nothing of the page, and how long they wait. */
export class LatencyProbe {
  #longestMs = 0
  #isOver = false
  readonly #url: string
  readonly #waiting = new Set<{ sinceMs: number }>()
  readonly #shopping: Promise<unknown>

  constructor(url: string) {
    this.#url = url
    this.#shopping = Promise.all(Array.from({ length: customers }, () => this.#shop()))
  }

  /** The longest wait since it was last asked. */
  takeMaxLatencyMs(): number {
    const now = performance.now()
    const longest = Math.max(this.#longestMs, ...[...this.#waiting].map(({ sinceMs }) => now - sinceMs))
    this.#longestMs = 0
    return longest
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#shopping
  }

  async #shop(): Promise<void> {
    while (!this.#isOver) {
      await this.#ask('GET', `/products/${name}`)
      for (const type of ['buy', 'sell']) await this.#ask('POST', '/orders', { name, quantity: 1, type })
    }
  }

  async #ask(method: string, path: string, body?: unknown): Promise<void> {
    const wait = { sinceMs: performance.now() }
    this.#waiting.add(wait)
    const headers = { 'content-type': 'application/json', 'idempotency-key': crypto.randomUUID() }
    const request = body === undefined ? { method } : { method, headers, body: JSON.stringify(body) }

    const isAnswered = () =>
      fetch(this.#url + path, request).then(
        response => response.text().then(() => response.status < 500),
        () => false,
      )

    while (!(await isAnswered().catch(() => false))) await sleep(askAgainMs)
    this.#longestMs = Math.max(this.#longestMs, performance.now() - wait.sinceMs)
    this.#waiting.delete(wait)
  }
}

/** Compares the page's headline with `bazaar status` all the time. Returns how to stop, with what was untrue for long. */
export function watchStatusHeadline(page: Page, cluster: Cluster): () => Promise<string[]> {
  const lies = new Set<string>()
  let isOver = false
  let since = performance.now()

  const watch = async () => {
    while (!isOver) {
      const head = (await page.locator('h1').textContent()) ?? ''
      const { leader, processes } = await cluster.status()
      const isUp = (name = '') => processes.some(each => each.name.startsWith(name) && each.appliedIndex !== null)
      const [, leads] = /(order-\d)(?: leads|, which leads)/.exec(head) ?? []
      const down = /Down: ([^.]+)\./.exec(head)?.[1]?.split(', ') ?? []
      const isLie =
        (leads !== undefined && leader !== null && leads !== leader) ||
        down.some(isUp) ||
        (/catalog is down/.test(head) && isUp('catalog'))
      if (!isLie) since = performance.now()
      else if (performance.now() - since > staleMaxMs) lies.add(`${head} But ${leader} leads.`)

      await sleep(lookEveryMs)
    }
  }

  const watching = watch()
  return async () => {
    isOver = true
    await watching
    return [...lies]
  }
}
