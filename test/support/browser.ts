import axe from 'axe-core'
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { startChromium } from './chromium.ts'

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

  await page.goto(url)
  await page.getByRole('navigation').first().waitFor()

  return page
}

/** Presses a button by keyboard. Unlike `click`, Playwright's `press` doesn't wait until the button is enabled. */
export function pressButton(button: Locator): Promise<void> {
  const enabled = button.page().locator(':enabled:not([aria-disabled=true])')
  return button.and(enabled).press('Enter')
}

/** Runs axe on the page. Injecting it with `evaluate` works despite the page's Content Security Policy. */
export async function findAccessibilityViolations(page: Page, runOnly?: readonly string[]): Promise<string[]> {
  const options = JSON.stringify({ resultTypes: ['violations'], runOnly })

  // Loading axe takes longer than checking some views, so it's loaded once per page.
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(axe.source)

  const results = await page.evaluate(`axe.run(${options})`)
  const { violations } = results as { violations: { id: string; impact: string; nodes: { html: string }[] }[] }

  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`)
}
