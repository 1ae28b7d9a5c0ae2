/** The published client on a page of another origin, in each engine. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { gzipSync } from 'node:zlib'
import { buildSync } from 'esbuild'
import t, { type Test } from 'tap'
import { launchBrowser } from '../support/browser.ts'
import { readRepoFile } from '../support/docs/markdown.ts'
import { repoRoot } from '../support/exec.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'
import { openEngine, skipUnlessInstalled } from '../support/webdriver.ts'

const site = createServer(({ url }, response) => {
  const script = scripts[url.slice(1)]
  const page = `<!doctype html><button>Buy</button><output></output><script type="module">${script}</script>`
  response.setHeader('content-type', 'text/html').end(script === undefined ? '' : page)
})
await once(site.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => site.close().closeAllConnections())
const origin = `http://127.0.0.1:${site.address().port}`

const shop = new TestShop(t)
await shop.up('--cors', origin, '--stock', '100000')

function bundle(contents: string): string {
  const stdin = { contents, resolveDir: repoRoot }
  return buildSync({ stdin, bundle: true, minify: true, format: 'esm', write: false }).outputFiles[0].text
}

const [, example] = /```js browser\n(.*?)```/s.exec(readRepoFile('docs/developers/client.md'))
const scripts = {
  example: bundle(example.replace('http://127.0.0.1:8080', shop.url)),
  client: bundle("import * as client from '@bazaar/shop/client'; Object.assign(globalThis, client)"),
}

const startBuying = `
  const shop = new window.BazaarClient('${shop.url}', { timeoutMs: 60000 })
  const run = (window.run = { numbers: [], failures: [] })
  const follow = async () => {
    for await (const { name, quantity } of shop.streamProductEvents({ after: 0 })) if (name === 'Fox') run.streamed = quantity
  }
  const buy = async () => {
    run.before = (await shop.getProduct('Fox')).quantity
    while (!run.shouldStop) run.numbers.push((await shop.placeOrder({ name: 'Fox', quantity: 1 })).number)
    run.hasStopped = true
  }
  for (const task of [follow, buy]) task().catch(error => run.failures.push(error.message))`

const browser = await launchBrowser()

async function openChromium(t: Test) {
  const page = await browser.newPage()
  t.teardown(() => page.close())
  return { goto: url => page.goto(url), evaluate: script => page.evaluate(`(() => { ${script} })()`) }
}

t.test('a browser bundle has at most 15 kB gzipped', async t => {
  const { length } = gzipSync(scripts.client)
  t.ok(length <= 15_000, `${length} bytes`)
})

for (const engine of ['Chromium', 'Firefox', 'WebKit']) {
  const skip = engine !== 'Chromium' && skipUnlessInstalled(engine)

  t.test(`in ${engine}, a page orders across the leader's death, and follows the stock`, { skip }, async t => {
    const page = await (engine === 'Chromium' ? openChromium(t) : openEngine(t, engine))
    await page.goto(`${origin}/client`)

    // WebKit's driver can end a navigation before the page's module has run.
    await waitFor('the client to load', () => page.evaluate("return 'BazaarClient' in window"))
    await page.evaluate(startBuying)

    const waitForRun = (description, isMet) =>
      waitFor(description, async () => {
        const run = await page.evaluate('return window.run')
        return (run.failures.length > 0 || isMet(run)) && run
      })

    await waitForRun('an order', run => run.numbers.length > 0)
    await shop.runOrThrow('kill', 'leader')
    const countAtKill = await page.evaluate('return window.run.numbers.length')
    await waitForRun('more orders', run => run.numbers.length > countAtKill + 5)
    await page.evaluate('window.run.shouldStop = true')

    const { before, numbers, failures } = await waitForRun('the last order', run => run.hasStopped)
    t.strictSame(failures, [])
    const left = await shop.getStock('Fox')
    t.strictSame([numbers.length, new Set(numbers).size], [before - left, before - left])
    await waitForRun('the stream to have the stock', run => run.streamed === left)
  })
}

t.test("the guide's example works without a token", async t => {
  const page = await browser.newPage()
  t.teardown(() => page.close())
  await page.goto(`${origin}/example`)
  await page.getByText('100000 left').waitFor()
  await page.getByRole('button').click()
  await page.getByText(/^Order \d+ is confirmed$/).waitFor()
  await t.resolves(page.getByText('99999 left').waitFor())
})

t.test('on an origin that the shop does not allow, the error names --cors', async t => {
  const page = await openChromium(t)
  const otherOrigin = origin.replace('127.0.0.1', 'localhost')
  await page.goto(`${otherOrigin}/client`)
  const lookup = `return new BazaarClient('${shop.url}', { timeoutMs: 500 }).getProduct('Tux').catch(error => error.message)`
  t.match(await page.evaluate(lookup), `; if the shop is running, start it with --cors ${otherOrigin}`)
})
