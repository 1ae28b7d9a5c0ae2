import { readFileSync } from 'node:fs'
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { startChromium } from './chromium.ts'
import { isSoak } from './soak.ts'

// The shop shares the browser's time zone, or else the admin would ask which one is right on every screen.
process.env.TZ ??= Intl.DateTimeFormat().resolvedOptions().timeZone

const axeSource = readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8')

/** How long Playwright waits for an element or a navigation. It's only there to end a hang. */
export const browserTimeoutMs = 90_000

/** Errors, warnings, and CSP violations from all pages. Failed or rejected requests don't count as page errors. */
export const browserErrors: string[] = []

/** Launches Chromium. If it isn't installed, skips the whole test file. */
export async function launchBrowser(...extraFlags: string[]): Promise<Browser> {
  const browser = await startChromium(...extraFlags)
  if (browser === null) {
    t.pass('browser tests', { skip: 'no chromium on the PATH' })
    process.exit()
  }

  t.teardown(() => browser.close())

  return browser
}

/** Opens a page in a new browser context, so it shares no storage with other pages. */
export async function openPage(
  t: Pick<Test, 'teardown'>,
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<Page> {
  const page = await createPage(t, browser, options)
  await page.goto(url)
  await page.getByRole('navigation').first().waitFor()

  return page
}

/** Like `openPage`, but the page is still blank. */
export async function createPage(
  t: Pick<Test, 'teardown'>,
  browser: Browser,
  options: BrowserContextOptions = {},
): Promise<Page> {
  const context = await browser.newContext({ reducedMotion: 'reduce', ...options })
  context.setDefaultTimeout(browserTimeoutMs)
  t.teardown(() => context.close())

  const page = await context.newPage()
  page.on('pageerror', error => browserErrors.push(error.message))
  page.on('console', message => {
    if (['error', 'warning'].includes(message.type()) && !/ERR_|status of/.test(message.text())) {
      browserErrors.push(message.text())
    }
  })

  return page
}

/** Presses a button by keyboard. Unlike `click`, Playwright's `press` doesn't wait until the button is enabled. */
export function pressButton(button: Locator): Promise<void> {
  const enabled = button.page().locator(':enabled:not([aria-disabled=true])')
  return button.and(enabled).press('Enter')
}

/** How long the admin ignores clicks on a button that has just appeared under the pointer. */
const clickGuardMs = 600

/** Clicks a button, then clicks the same spot again once another button has replaced it. */
export async function clickTwice(page: Page, name: string, waitForReplacement: () => Promise<void>): Promise<void> {
  const button = page.getByRole('button', { name, exact: true })
  await button.hover({ position: { x: 20, y: 15 } })
  await button.and(page.locator(':not([aria-disabled=true])')).waitFor()
  const { x, y } = (await button.boundingBox()) ?? { x: 0, y: 0 }

  // Postpone the guard's timer, so the second click counts as quick however busy the machine is.
  await page.evaluate(`{
    const realSetTimeout = window.setTimeout.bind(window)
    const postponed = []
    window.setTimeout = (callback, ms, ...args) =>
      ms === ${clickGuardMs} ? void postponed.push(callback) : realSetTimeout(callback, ms, ...args)
    window.resumeTimers = () => {
      window.setTimeout = realSetTimeout
      for (const callback of postponed) callback()
    }
  }`)

  await page.mouse.click(x + 20, y + 15)
  await waitForReplacement()
  await page.mouse.click(x + 22, y + 15)
  await page.evaluate('resumeTimers()')
}

/** Runs axe on the page. Injecting it with `evaluate` works despite the page's Content Security Policy. */
export async function findAccessibilityViolations(page: Page, runOnly?: readonly string[]): Promise<string[]> {
  const options = JSON.stringify({ resultTypes: ['violations'], runOnly, selectors: false })

  // Loading axe takes longer than checking some views, so it's loaded once per page.
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(axeSource)

  return page.evaluate(`axe.run(${options}).then(({ violations }) =>
    violations.map(({ id, nodes }) => id + ': ' + nodes.map(({ html }) => html).join(' ')),
  )`)
}

/** Delays each of the page's orders, except in a soak. At full speed, its load test would starve the other tests. */
export async function slowDownOrders(page: Page): Promise<void> {
  if (isSoak) return

  await page.evaluate(`{
    const send = window.fetch
    window.fetch = async (url, options) => {
      if (String(url).endsWith('orders')) await new Promise(resolve => setTimeout(resolve, 100))
      return send(url, options)
    }
  }`)
}
