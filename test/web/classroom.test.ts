import { execFile, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { connectCluster } from '@bazaar/cluster'
import { sampleProducts } from '@bazaar/contract'
import axe from 'axe-core'
import type { Page } from 'playwright-core'
import t from 'tap'
import { launchBrowser } from '../support/browser.ts'
import { waitFor } from '../support/wait.ts'

/** A class as it happens: `bazaar up --class`, a wall and a phone in a real browser, and thirty phones that only speak HTTP. */
// Browsers keep some functions from pages over plain HTTP, and take 127.0.0.1 for safer than it is for phones.
const browser = await launchBrowser('--host-resolver-rules=MAP class.test 127.0.0.1')

const isSoak = process.env.BAZAAR_SOAK !== undefined
const bazaar = fileURLToPath(new URL('../../bin/bazaar', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'bazaar-class-'))
const data = join(folder, 'class-data')
t.teardown(() => rmSync(folder, { recursive: true, force: true }))

/** Starts the class and resolves with what it says. */
async function up(port: string) {
  // More than thirty phones can buy while replicas come back on a busy machine.
  const args = ['up', '--class', '--host', '127.0.0.1', '--port', port, '--stock', '5000']
  const child = spawn(bazaar, args, { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGTERM'))
  const lines: string[] = []
  createInterface({ input: child.stdout }).on('line', line => lines.push(line))

  const said = (what: string) =>
    lines
      .find(line => line.trim().startsWith(what))
      ?.split(/ +/)
      .at(-1) ?? null

  const wall = await waitFor('the link of the wall', () => said('wall:'))
  await waitFor('the address for phones', () => said('phones:'))
  const stop = () => new Promise(resolve => child.once('exit', resolve) && child.kill('SIGTERM'))
  return { url: new URL(wall).origin, code: new URL(wall).hash, stop }
}

const first = await up('0')
const { url } = first
const { port } = new URL(url)

async function post<T>(path: string, body: unknown, pass = '', key = crypto.randomUUID()) {
  const authorization = pass === '' ? {} : { authorization: `Bearer ${pass}` }
  const headers = { ...authorization, 'content-type': 'application/json', 'idempotency-key': key }
  const response = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) })
  return { status: response.status, data: ((await response.json()) as { data: T }).data }
}

const complaints: string[] = []

async function open(path: string, width: number, height: number): Promise<Page> {
  const context = await browser.newContext({ reducedMotion: 'reduce', viewport: { width, height } })
  const page = await context.newPage()
  page.on('pageerror', error => complaints.push(error.message))
  page.on('console', message => {
    if (message.type() === 'error' && !/ERR_|status of/.test(message.text())) complaints.push(message.text())
  })
  await page.goto(`http://class.test:${port}${path}`)

  return page
}

const [wall, phone] = await Promise.all([open(`/class${first.code}`, 1920, 1080), open('/', 390, 844)])
const heading = (page: Page, name: RegExp) => page.getByRole('heading', { name }).waitFor()

t.test('one tap buys, the teacher kills the leader, and the phone asks for its order again', async t => {
  await phone.getByRole('button', { name: 'Kite' }).click()
  await heading(phone, /^Order 1 is safe\.$/)
  await wall.getByText('Customer 1 bought one Kite. Order 1 is safe').waitFor()
  t.equal(await wall.evaluate('location.hash'), '', 'no code on the projector')

  const leader = await wall.locator('.leads b').textContent()
  await wall.getByRole('button', { name: /^Kill [ABC], the leader$/ }).click()
  const victim = leader?.slice(0, 1)
  await phone.getByText(new RegExp(`after ${victim} was killed, and has it`)).waitFor()
  await heading(wall, new RegExp(`^${victim} was killed\\. ?[ABC] leads\\. ?0 orders lost\\.$`))
  await wall.getByText('Phones asked for 1 order again: all are there').waitFor()
})

t.test('the wall shows the orders of each replica, and how they really voted', async t => {
  await wall.getByRole('button', { name: 'Look inside' }).click()
  await heading(wall, /^Three lists, all the same\.$/)
  await waitFor('the order in each list', async () => (await wall.getByText('1 · Kite').count()) === 3)
  await wall.getByRole('button', { name: 'The last election' }).click()
  await heading(wall, /^[ABC] was killed\.$/)

  const next = wall.getByRole('button', { name: 'Next' })
  while (await next.isVisible()) await next.click()
  await heading(wall, /^[ABC] leads, with 2 of 3 votes\.$/)
  await wall.getByRole('button', { name: 'Done' }).click()
  t.equal(await wall.getByText('Look inside').count(), 1)
})

t.test('the last row can read the wall, and axe finds nothing in either scheme', async t => {
  const small = `[...document.querySelectorAll('.wall *')].filter(each => !each.closest('.row') && !each.closest('svg'))
    .filter(each => parseFloat(getComputedStyle(each).fontSize) < innerHeight * 0.04).map(each => each.outerHTML)`
  t.same(await wall.evaluate(small), [])

  // In the dark only colours are others.
  for (const [colorScheme, runOnly] of [
    ['light', undefined],
    ['dark', ['color-contrast']],
  ] as const) {
    for (const page of [wall, phone]) {
      await page.emulateMedia({ colorScheme })
      const found = await page.evaluate(
        `${axe.source}; axe.run(${JSON.stringify({ resultTypes: ['violations'], runOnly })})`,
      )
      const { violations } = found as { violations: { id: string; nodes: { html: string }[] }[] }
      const told = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`)
      t.same(told, [], `${colorScheme} ${page.url()}`)
    }
  }
})

t.test('the server keeps strangers to one unit an order, and to one kill a turn', async t => {
  const statusOf = async (body: unknown) => (await post('/orders', body)).status
  t.equal(await statusOf({ name: 'Tux', quantity: 1 }), 200)
  t.equal(await statusOf({ name: 'Tux', quantity: 2 }), 401)
  t.equal(await statusOf({ name: 'Tux', quantity: 1, type: 'sell' }), 401)

  const { pass } = (await post<{ pass: string }>('/class/customers', {})).data
  t.equal((await post('/class/kills', { name: 'order-1' }, pass)).status, 403)
  t.equal((await post('/class/kills', { name: 'order-1' }, 'wall.forged')).status, 401)
  t.equal((await post('/class/wall', { code: first.code.slice('#code='.length) })).status, 401, 'the link works once')

  const forged = { orders: [{ number: 999, key: 'never', receipt: 'forged' }] }
  t.same((await post('/class/checks', forged, pass)).data, { lost: [] }, 'nobody can claim a loss')

  await wall.getByRole('button', { name: 'Try to lose one' }).click()
  await heading(phone, /^Your turn/)
  await phone.getByRole('button', { name: 'B' }).click()

  // Soon this phone, which is the only one, has the turn again.
  await Promise.all([heading(phone, /^Order 1 is safe/), wall.getByText('Customer 1 killed B').waitFor()])
  await wall.getByRole('button', { name: 'End the challenge' }).click()
})

t.test('an order that a phone asks for twice is shown once', async t => {
  const { pass } = (await post<{ pass: string }>('/class/customers', {})).data
  const key = crypto.randomUUID()
  const buy = async () => (await post<{ number: number }>('/class/orders', { name: 'Tux' }, pass, key)).data.number
  const number = await buy()
  t.equal(await buy(), number)

  const { body } = await fetch(`${url}/events`)
  let text = ''
  for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += part
    const [, recent] = /^event: class\n.*"recent":(\[.*?\])/m.exec(text) ?? []
    if (recent === undefined) continue

    const shown = (JSON.parse(recent) as { number: number }[]).filter(order => order.number === number)
    t.equal(shown.length, 1)
    break
  }
})

t.test('thirty phones buy while the leader dies five times: every order is safe', async t => {
  const control = connectCluster(data)

  const isWhole = async () => {
    const { leader, processes } = await control.status()
    return leader !== null && processes.every(({ state }) => state === 'up')
  }

  let isOver = false
  let kills = 0
  let longestWaitMs = 0
  const lost: number[] = []
  const phones = Array.from({ length: 30 }, async (_, at) => {
    const { name } = sampleProducts[at % sampleProducts.length] as (typeof sampleProducts)[number]
    const { pass } = (await post<{ pass: string }>('/class/customers', {})).data
    const orders: { number: number }[] = []
    let checks = 0

    const check = async () => {
      const { data } = await post<{ lost: number[] }>('/class/checks', { orders }, pass)
      lost.push(...data.lost)
      checks++
    }

    while (!isOver) {
      if (checks < kills) await check()
      const beganMs = performance.now()
      const { status, data: order } = await post<{ number: number }>('/class/orders', { name }, pass)
      longestWaitMs = Math.max(longestWaitMs, performance.now() - beganMs)
      if (status === 200) orders.push(order)
      else t.fail(`an order got ${status}`)

      await new Promise(resolve => setTimeout(resolve, 250))
    }

    await check()
    return orders
  })

  while (kills < 5) {
    await waitFor('all run', isWhole)
    await control.kill('leader')
    kills++
  }

  await waitFor('all run', isWhole)
  isOver = true
  const numbers = (await Promise.all(phones)).flat().map(({ number }) => number)
  t.same(lost, [], 'each phone has asked for its orders after each kill')

  // How fast that is says little while other tests run beside this one.
  t.ok(!isSoak || longestWaitMs < 500, `orders went on within ${Math.round(longestWaitMs)} ms`)
  const args = ['orders', '--json', '--limit', '100000', '--data', data]
  const { stdout } = await promisify(execFile)(bazaar, args, { maxBuffer: 2 ** 26 })
  const stored = new Set((JSON.parse(stdout) as { number: number }[]).map(({ number }) => number))
  t.ok(numbers.length >= 30, `${numbers.length} orders`)
  t.same(
    numbers.filter(number => !stored.has(number)),
    [],
    'bazaar orders agrees',
  )
})

t.test('an order that is really lost is told by phone and wall', async () => {
  await first.stop()
  for (const name of readdirSync(data)) {
    if (/^(order|catalog)-\d$/.test(name)) rmSync(join(data, name), { recursive: true })
  }

  const second = await up(port)
  await phone.getByRole('alert').getByText('Order 1 is lost.').waitFor()
  await heading(wall, /1 order lost\.$/)
  await second.stop()
})

t.test('a real shop is not opened to a class', async t => {
  mkdirSync(join(folder, 'shop/order-1'), { recursive: true })
  const opened = promisify(execFile)(bazaar, ['up', '--class', '--data', 'shop'], { cwd: folder })
  await t.rejects(opened, { code: 2, stderr: /must be a folder for classes/ })
})

t.test('the browser had nothing to complain of', async t => {
  t.same(complaints, [])
})
