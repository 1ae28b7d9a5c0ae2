import type { Browser, Locator, Page } from 'playwright-core'
import type { Test } from 'tap'
import { createPage } from './browser.ts'
import { waitFor } from './wait.ts'

export type Traffic = { path: string; bytes: number }[]

/** The page's clock advances by this much at a time. */
const tickMs = 1000

/** A tab has settled once it has only polled for this long. Home waits the longest between reloads, at 10 seconds. */
const quietMs = 12_000

/** A tab that hasn't settled after this long never will. */
const maxSettleMs = 120_000

/** A tab requests these on a timer, whatever happens in the shop. */
const timerPattern = /^\/(alerts|store|page\/(changes|shop|cluster))(\?|$)/

/** The admin reconnects after this long without a heartbeat. The server's heartbeats don't follow the page's clock. */
const streamIdleTimeoutMs = 25_000

/** Records each response's size, and counts the open requests and the product events. */
const meterScript = `{
  const meter = (window.meter = { traffic: [], openRequests: 0, productEvents: 0 })

  const realSetTimeout = window.setTimeout
  window.setTimeout = (callback, ms, ...args) =>
    ms === ${streamIdleTimeoutMs} ? 0 : realSetTimeout(callback, ms, ...args)

  const countEvents = (chunk, controller) => {
    controller.enqueue(chunk)
    if (new TextDecoder().decode(chunk).includes('event: product')) meter.productEvents++
  }

  const realFetch = window.fetch
  window.fetch = async (url, options) => {
    meter.openRequests++
    try {
      const response = await realFetch(url, options)
      if (response.headers.get('content-type')?.includes('event-stream')) {
        return new Response(response.body.pipeThrough(new TransformStream({ transform: countEvents })), response)
      }

      const text = await response.clone().text()
      meter.traffic.push({ path: url.slice(1), bytes: text.length })
      return response
    } finally {
      meter.openRequests--
    }
  }
}`

/**
 * An admin tab whose requests are counted. Its clock stands still while a request is open, so it polls equally often
 * however busy the machine is.
 */
export class MeteredTab {
  readonly page: Page

  private constructor(page: Page) {
    this.page = page
  }

  static async open(t: Pick<Test, 'teardown'>, browser: Browser, url: string): Promise<MeteredTab> {
    const page = await createPage(t, browser)
    await page.clock.pauseAt(Date.now())
    await page.addInitScript(meterScript)
    await page.goto(url)

    return new MeteredTab(page)
  }

  async runUntilVisible(locator: Locator): Promise<void> {
    await waitFor(`${locator} to be visible`, async () => {
      await this.#tick()
      return locator.isVisible()
    })
  }

  /** Changes the shop, and waits until the tab has heard of it. */
  async receiveProductEvent(change: () => Promise<unknown>): Promise<void> {
    const before = await this.page.evaluate('meter.productEvents')
    await change()
    await waitFor('a product event', () => this.page.evaluate(`meter.productEvents > ${before}`))
  }

  async setHidden(isHidden: boolean): Promise<void> {
    await this.page.evaluate(`{
      Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true })
      document.dispatchEvent(new Event('visibilitychange'))
    }`)
  }

  /** Runs the clock until the tab only polls. Returns the other requests since the previous call. */
  async settle(): Promise<Traffic> {
    const traffic: Traffic = []

    for (let elapsedMs = 0, busyAtMs = 0; elapsedMs - busyAtMs < quietMs; elapsedMs += tickMs) {
      if (elapsedMs > maxSettleMs) throw new Error(`the tab keeps requesting ${traffic.at(-1)?.path}`)

      await this.#tick()
      const latest: Traffic = await this.page.evaluate('meter.traffic.splice(0)')
      const requests = latest.filter(({ path }) => !timerPattern.test(path))
      traffic.push(...requests)
      if (requests.length > 0) busyAtMs = elapsedMs
    }

    return traffic
  }

  async #tick(): Promise<void> {
    await this.page.clock.runFor(tickMs)
    await waitFor('the open requests', () => this.page.evaluate('meter.openRequests === 0'))
  }
}
