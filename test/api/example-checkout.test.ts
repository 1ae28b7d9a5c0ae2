import { type ChildProcess, spawn } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import t from 'tap'
import type { CheckoutSession } from '../../examples/storefront/service.ts'
import { findFreePort } from '../support/free-port.ts'
import { waitFor } from '../support/wait.ts'

/** The example as its reader has it: a copy beside an installed package, with customers, payments and kills. */
const root = fileURLToPath(new URL('../..', import.meta.url))
const customers = 40

/** Fewer than they want. */
const stock = 44

/** Every fifth customer wants one of these, and pays when others have them all. */
const lateFor = ['Python', 'Elephant', 'Gopher', 'Crab', 'Dolphin', 'Chess', 'Marbles', 'Kite']
const secret = 'a secret'
const [refusedCard, goodCard] = ['4000000000000002', '4242424242424242']

const folder = mkdtempSync(join(tmpdir(), 'bazaar-storefront-'))
t.teardown(() => rmSync(folder, { recursive: true }))
const cluster = await startCluster({ data: join(folder, 'data'), orders: 'token', stock, restock: 0 })
t.teardown(() => cluster.stop())
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken, timeoutMs: 15_000 })
t.teardown(() => shop.close())
t.teardown(() => errors.length > 0 && t.comment(errors.join('')))

const installed = join(folder, 'node_modules/@bazaar/shop')
mkdirSync(installed, { recursive: true })
symlinkSync(join(root, 'packages/client'), join(installed, 'client'))
writeFileSync(join(installed, 'package.json'), '{"type":"module","exports":{"./client":"../client/dist/public.js"}}')

const [storefrontPort, paymentsPort] = [await findFreePort(), await findFreePort()]
const storefront = `http://127.0.0.1:${storefrontPort}`
const payments = `http://127.0.0.1:${paymentsPort}`
const errors: string[] = []

function run(program: string, port: number): ChildProcess {
  const env = {
    PORT: String(port),
    BAZAAR_URL: cluster.url,
    BAZAAR_TOKEN: cluster.adminToken,
    FOLDER: join(folder, 'storefront'),
    STOREFRONT_URL: storefront,
    PAYMENTS_URL: payments,
    PAYMENTS_SECRET: secret,
    LATE_MS: '300',
  }

  const child = spawn(process.execPath, [program], { cwd: folder, env, stdio: ['ignore', 'ignore', 'pipe'] })
  child.stderr?.on('data', text => errors.push(String(text)))
  t.teardown(() => end(child))
  return child
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill('SIGKILL')
  await once(child, 'exit')
}

/** Until somebody answers: the storefront may have just been killed. */
function ask(url: string, body?: object, headers = {}): Promise<{ status: number; body: Answer }> {
  return waitFor(`an answer from ${url}`, async () => {
    const method = body === undefined ? 'GET' : 'POST'
    const answer = await fetch(url, { method, body: body && JSON.stringify(body), headers }).catch(() => null)
    return answer !== null && answer.status !== 500 && { status: answer.status, body: (await answer.json()) as Answer }
  })
}

interface Answer {
  customer: string
  order: number
  total: number
  pay: string
}

const pay = (page: string, card: string) => ask(page, { card })
const allPages = async () => (await ask(`${payments}/pages`)).body as unknown as CheckoutSession[]
const centsOf = ({ total }: { total: number }) => Math.round(total * 100)

const story =
  'The example storefront with 40 customers, two cards each, doubled and late messages, kills: charged equals delivered plus refunded'

t.test(story, async t => {
  for (const program of readdirSync(join(root, 'examples/storefront')).filter(name => name.endsWith('.ts'))) {
    cpSync(join(root, 'examples/storefront', program), join(folder, program))
  }

  let server = run('server.ts', storefrontPort)
  run('payments.ts', paymentsPort)
  await Promise.all([ask(storefront), allPages()])

  let isOver = 0
  const refused: number[] = []

  /** The hold ends, and a till holds all units for others. When the customer has his money back, they return. */
  const payTooLate = async (order: number, page: string, name: string) => {
    await shop.changeOrder(order, { hold: 1 })
    await waitFor('the end of the hold', async () => (await shop.findOrder(order))?.state === 'expired')
    const till = await shop.orderBasket({ lines: [{ name, quantity: stock }], hold: 600 })
    t.equal((await pay(page, goodCard)).status, 200)

    await waitFor('a refund', async () => (await shop.findOrder(order))?.state === 'cancelled')
    await shop.changeOrder(till.number, { state: 'cancelled' })
  }

  const customer = async (_: unknown, place: number) => {
    const { customer } = (await ask(`${storefront}/customers`, { email: `c${place}@shop.test` })).body
    const late = place % 5 === 0 ? lateFor[place / 5] : undefined

    const checkout = (quantity: number, name = late ?? 'Fox') => {
      const lines = [{ name, quantity }, ...(quantity > 1 ? [{ name: 'Whale', quantity: 1 }] : [])]
      const code = place % 3 === 0 ? 'WELCOME' : undefined
      return ask(`${storefront}/checkout`, { basket: `web-${place}`, customer, lines, code })
    }

    const clicks = await Promise.all([checkout(1 + (place % 2)), checkout(1 + (place % 2))])
    // What somebody else gives back between the two is for the second.
    const held = clicks.filter(({ status }) => status === 200)
    t.equal(new Set(held.map(({ body }) => body.pay)).size, Math.min(held.length, 1), 'both lead to one payment page')

    let { status, body } = held[0] ?? clicks[0]
    if (status === 200 && late === undefined && place % 4 === 1) {
      const before = body
      ;({ status, body } = await checkout(2, 'Tux'))
      t.equal((await pay(before.pay, goodCard)).status, 409, 'nobody pays what the basket cost before')
      t.equal(body.order, before.order)
    }

    if (status === 200) {
      t.equal((await pay(body.pay, refusedCard)).status, 409)
      if (late !== undefined) await payTooLate(body.order, body.pay, late)
      else t.equal((await pay(body.pay, goodCard)).status, 200, 'the second card pays')
    } else {
      refused.push(status)
    }

    isOver++
  }

  const faults = async () => {
    for (const [at, name] of ['leader', 'storefront', 'frontend-1', 'leader'].entries()) {
      await waitFor('more customers', () => isOver > at * 8)
      if (name !== 'storefront') {
        await cluster.kill(name)
      } else {
        await end(server)
        server = run('server.ts', storefrontPort)
      }
    }
  }

  await Promise.all([...Array.from({ length: customers }, customer), faults()])
  t.same(
    refused.filter(status => status !== 409),
    [],
    'nobody hears of anything but goods that are sold out',
  )

  const isTold = async () => Number((await ask(`${payments}/untaken`)).body) === 0
  await waitFor('every message has arrived', isTold)
  const paid = (await allPages()).filter(({ state }) => state === 'paid')
  const placed = (await shop.orders({ state: 'placed', limit: 1000 })).data
  const kept = paid.filter(({ refunded }) => refunded === 0)
  t.same(
    kept.map(({ order, amount }) => [order, amount]).sort(),
    placed.map(order => [order.number, centsOf(order)]).sort(),
    'who has paid has his goods or his money, to the cent',
  )

  const day = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10)
  const { charged } = await shop.sales({ from: day(-1), to: day(1) })
  t.equal(
    centsOf({ total: charged }),
    kept.reduce((sum, { amount }) => sum + amount, 0),
    'the books say so, too',
  )
  t.equal(paid.length - kept.length, lateFor.length, 'who paid too late has it back')
  t.comment(`${placed.length} delivered, ${lateFor.length} refunded, ${refused.length} found nothing`)

  const sold = placed
    .flatMap(({ lines }) => lines.filter(({ name }) => name === 'Fox'))
    .reduce((sum, { quantity }) => sum + quantity, 0)
  t.equal((await shop.product('Fox')).product?.quantity, stock - sold, 'every unit is accounted for')

  const mails = () => readdirSync(join(folder, 'storefront/mails')).filter(name => name.startsWith('order-'))
  await waitFor('an e-mail for each order', () => mails().length >= placed.length)
  t.same(mails().sort(), placed.map(({ number }) => `order-${number}.txt`).sort(), 'one for each order')
})

t.test('money that is given back by hand is noted, and once all of it is back the units are on sale', async t => {
  const [order] = (await shop.orders({ state: 'placed', limit: 1 })).data
  if (order === undefined) return t.fail('nobody has bought anything')

  const refund = (body: object) => ask(`${payments}/pages/${order.data?.payment}/refund`, body)
  await refund({ amount: 150 })
  await refund({ amount: 50 })
  await waitFor('two refunds', async () => (await shop.findOrder(order.number))?.refunded === 2)
  await refund({})

  const after = await waitFor('the whole refund', async () => {
    const found = await shop.findOrder(order.number)
    return found?.state === 'cancelled' && found
  })
  t.equal(after.refunded, order.total)
})

t.test('money that goes back before the storefront has heard of the payment buys nothing', async () => {
  const { customer } = (await ask(`${storefront}/customers`, { email: 'ida@shop.test' })).body
  const lines = [{ name: 'Tux', quantity: 1 }]
  const { order, pay: page } = (await ask(`${storefront}/checkout`, { basket: 'ida', customer, lines })).body
  await pay(page, goodCard)
  await ask(page.replace(/pay$/, 'refund'), {})
  await waitFor('the end of the order', async () => (await shop.findOrder(order))?.state === 'cancelled')
})

t.test('only the payment service can say that something was paid', async t => {
  const { customer } = (await ask(`${storefront}/customers`, { email: 'eve@shop.test' })).body
  const lines = [{ name: 'Tux', quantity: 1 }]
  const { pay: url } = (await ask(`${storefront}/checkout`, { basket: 'eve', customer, lines })).body
  const message = { page: url.split('/').at(-2) }
  const now = Math.floor(Date.now() / 1000)

  const signed = (time: number, key = secret, body: object = message) => {
    const signature = createHmac('sha256', key)
      .update(`${time}.${JSON.stringify(body)}`)
      .digest('hex')
    return { time: String(time), signature }
  }

  const wrong = [
    {},
    { time: String(now) },
    signed(now, 'other'),
    signed(now, ''),
    signed(now, secret, {}),
    signed(now - 600),
  ]

  for (const headers of [...wrong, { ...signed(now), time: String(now + 1) }]) {
    t.equal((await ask(`${storefront}/payments`, message, headers)).status, 400, JSON.stringify(headers))
  }

  t.equal((await ask(`${storefront}/payments`, message, signed(now))).status, 200)
})
