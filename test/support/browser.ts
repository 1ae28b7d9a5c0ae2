import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import axe from 'axe-core'
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core'
import t, { type Test } from 'tap'

/** A real browser for tests of the page. Chromium's build without windows comes first, because it needs less processor time. */
const executablePath = ['chromium-headless-shell', 'chromium']
  .flatMap(name => (process.env.PATH ?? '').split(delimiter).map(folder => join(folder, name)))
  .find(path => existsSync(path))

/** Without these it looks for its maker's hosts. */
const quiet = ['--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update']

/** Errors, warnings and violations of the security policy; that a request got no answer, or a refusal, is no fault of the page. */
export const browserErrors: string[] = []

/** Ends the test file where there is none. */
export async function launchBrowser(...options: string[]): Promise<Browser> {
  if (executablePath === undefined) {
    t.pass('the page in a browser', { skip: 'no chromium on the PATH' })
    process.exit()
  }

  const browser = await chromium.launch({
    executablePath,
    args: ['--disable-gpu', '--disable-sync', ...quiet, ...options],
  })
  t.teardown(() => browser.close())

  return browser
}

/** A page of a browser of its own. */
export async function openPage(
  t: Pick<Test, 'teardown'>,
  browser: Browser,
  address: string,
  options: BrowserContextOptions = {},
): Promise<Page> {
  const context = await browser.newContext({ reducedMotion: 'reduce', ...options })
  const page = await context.newPage()
  page.on('pageerror', error => browserErrors.push(error.message))
  page.on('console', message => {
    if (['error', 'warning'].includes(message.type()) && !/ERR_|status of/.test(message.text())) {
      browserErrors.push(message.text())
    }
  })
  t.teardown(() => context.close())
  await page.goto(address)
  await page.getByRole('navigation').waitFor()

  return page
}

/** What axe finds, which runs in a world of its own, where the page's policy lets it. */
export async function findAccessibilityViolations(page: Page, runOnly?: readonly string[]): Promise<string[]> {
  const options = JSON.stringify({ resultTypes: ['violations'], runOnly })
  // To read it takes longer than some views do.
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(axe.source)
  const found = await page.evaluate(`axe.run(${options})`)
  const { violations } = found as { violations: { id: string; impact: string; nodes: { html: string }[] }[] }

  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`)
}
