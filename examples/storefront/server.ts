/** A storefront on Bazaar: products, baskets, payments, e-mails, "my orders", the sales of a day. README.md says how to run it. */
import { randomUUID } from 'node:crypto'
import { linkSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { isDeepStrictEqual } from 'node:util'
import { BazaarClient, BazaarError, type LineRequest, type OrderDetails } from '@bazaar/shop/client'
import {
  type CheckoutSession,
  createCheckoutSession,
  expireCheckoutSession,
  getCheckoutSession,
  refundPayment,
  verifyPaymentWebhook,
} from './service.ts'

const {
  PORT = '3000',
  BAZAAR_URL = 'http://127.0.0.1:8080',
  BAZAAR_TOKEN = '',
  FOLDER = 'storefront-data',
} = process.env

/** How long a payment page is open. The units are held a little longer. */
const [payMinutes, holdMinutes] = [30, 40]
const shipping = { title: 'Shipping', price: 4.9 }

/** Codes that customers may type, each with its per cent. */
const discounts: Record<string, number> = { WELCOME: 10 }
const shop = new BazaarClient(BAZAAR_URL, { token: BAZAAR_TOKEN, timeoutMs: 15_000 })
mkdirSync(join(FOLDER, 'mails'), { recursive: true })

/** Who the customers are stands here alone, so it can be deleted. Bazaar's log never forgets, and has only their ids. */
const customers = new Map<string, { email: string }>(Object.entries(JSON.parse(readOr('customers.json', '{}'))))

function readOr(name: string, otherwise: string): string {
  try {
    return readFileSync(join(FOLDER, name), 'utf8')
  } catch {
    return otherwise
  }
}

/** Replaces the file as a whole, so that none is ever half written. */
function write(name: string, content: string): void {
  writeFileSync(join(FOLDER, `${name}.new`), content)
  renameSync(join(FOLDER, `${name}.new`), join(FOLDER, name))
}

const routes: Record<string, (request: IncomingMessage, query: URLSearchParams) => Promise<unknown>> = {
  'GET /': async () => (await shop.products()).map(({ name, price, quantity }) => ({ name, price, quantity })),

  'POST /customers': async request => {
    const id = `c_${randomUUID()}`
    customers.set(id, { email: String((await bodyOf(request)).email) })
    write('customers.json', JSON.stringify(Object.fromEntries(customers)))
    return { customer: id }
  },

  'DELETE /customers': async (_, query) => {
    customers.delete(query.get('customer') ?? '')
    write('customers.json', JSON.stringify(Object.fromEntries(customers)))
    return {}
  },

  /** Holds the basket and sends the customer to pay. The page is null where he has paid already. */
  'POST /checkout': async request => {
    const { basket, customer, lines, code } = await bodyOf(request)
    return inTurn(basket, async () => {
      const order = await heldOrder(basket, customer, lines, await extrasOf(lines, code))
      if (order.state !== 'held') return { order: order.number, state: order.state }
      return { order: order.number, total: order.total, pay: (await pageOf(order)).url }
    })
  },

  /** The messages of the payment service. After an error the service sends them again. */
  'POST /payments': async request => {
    const page = verifyPaymentWebhook(await text(request), request.headers)
    if (page === null) throw new BazaarError('INVALID', 'only the payment service may say this')
    await settle(page)
    return {}
  },

  'GET /orders': async (_, query) => (await shop.orders({ customer: query.get('customer') ?? '' })).data,

  'GET /sales': async (_, query) => shop.sales({ from: query.get('day') ?? '', to: query.get('day') ?? '' }),
}

async function bodyOf(request: IncomingMessage) {
  return JSON.parse(await text(request))
}

const turns = new Map<string, Promise<unknown>>()

/** One checkout of a basket after the other, so that two clicks lead to the same payment page. */
function inTurn<Result>(basket: string, checkout: () => Promise<Result>): Promise<Result> {
  const turn = (turns.get(basket) ?? Promise.resolve()).then(checkout, checkout)
  turns.set(basket, turn)
  const end = () => turns.get(basket) === turn && turns.delete(basket)
  turn.then(end, end)

  return turn
}

/** What the customer pays beside his lines, or less than for them. */
async function extrasOf(lines: LineRequest[], code = ''): Promise<{ title: string; price: number }[]> {
  const percent = discounts[code]
  if (percent === undefined) return [shipping]
  const prices = await Promise.all(lines.map(async line => (await shop.product(line.name)).product?.price ?? 0))
  const goods = lines.reduce((sum, { quantity }, at) => sum + quantity * (prices[at] ?? 0), 0)

  return [shipping, { title: `${code}, ${percent} % off`, price: -Math.round(goods * percent) / 100 }]
}

/** The order of this basket as asked for: the one that is held already, or a new one. A paid one stays as it is. */
async function heldOrder(
  basket: string,
  customer: string,
  lines: LineRequest[],
  extras: { title: string; price: number }[],
): Promise<OrderDetails> {
  const last = (await shop.orders({ reference: basket, customer, limit: 1000 })).data.at(-1)
  if (last?.state === 'placed') return last
  if (last?.state === 'held') {
    const gone = last.lines.filter(({ name }) => !lines.some(line => line.name === name))
    const isSame = lines.every(line => last.lines.some(has => has.name === line.name && has.quantity === line.quantity))
    if (isSame && gone.length === 0 && isDeepStrictEqual(last.extras, extras)) return last

    // Nobody may pay what the basket cost before. This fails where somebody just has.
    if (last.data?.page !== undefined) await expireCheckoutSession(last.data.page)
    return shop.changeOrder(last.number, {
      lines: [...lines, ...gone.map(({ name }) => ({ name, quantity: 0 }))],
      extras,
    })
  }

  // Whoever pays the old order after all gets his money back.
  if (last?.state === 'expired') await shop.changeOrder(last.number, { state: 'cancelled', ifState: 'expired' })
  const order = { lines, extras, customer, reference: basket, hold: holdMinutes * 60 }
  return shop.orderBasket(order, { key: `${basket}-${last?.number ?? 0}` })
}

/** Where the customer pays this order: there is never more than one page that takes money for it. */
async function pageOf({ number, data, ...order }: OrderDetails): Promise<CheckoutSession> {
  const last = data?.page === undefined ? null : await getCheckoutSession(data.page)
  if (last !== null && last.state !== 'closed') return last

  await shop.changeOrder(number, { hold: holdMinutes * 60 })
  const page = await createCheckoutSession(number, centsOf(order), payMinutes)
  await shop.changeOrder(number, { data: { page: page.id } })
  return page
}

const centsOf = ({ total }: { total: number }) => Math.round(total * 100)

/**
 * Whoever has paid gets the goods or the money back. Messages come twice, late and in any order, so they only say which page to look at:
 * money may have gone back before anybody heard of the payment.
 */
async function settle(id: string): Promise<void> {
  const { order: number, amount, refunded, state } = await getCheckoutSession(id)
  if (state !== 'paid') return

  // There is no such order where the shop had to be restored from an older copy.
  const order = await shop.findOrder(number)
  const isForOrder = order !== null && centsOf(order) === amount && (order.data?.payment ?? id) === id
  const isBack = refunded === amount

  if (!isBack) {
    // If two payments come at once, the version refuses the second, and its next message finds who has paid.
    const paid = () => shop.paid(number, { data: { payment: id } }, { ifMatch: order?.version })
    if (!isForOrder || (await paid()) === 'refund') await refundPayment(id)
    else if (refunded > 0) await shop.changeOrder(number, { refunded: refunded / 100 })
  } else if (isForOrder) {
    if (order.data?.payment === id) await shop.changeOrder(number, { refunded: refunded / 100 })
    // All money is back: the units are on sale again.
    await shop.changeOrder(number, { state: 'cancelled' })
  }
}

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://storefront')
  const route = routes[`${request.method} ${pathname}`]
  response.setHeader('content-type', 'application/json')

  try {
    response.end(JSON.stringify(route === undefined ? null : await route(request, searchParams)))
  } catch (error) {
    const isRefusal = error instanceof BazaarError && error.code < 500
    response.writeHead(isRefusal ? error.code : 500).end(JSON.stringify({ error: (error as Error).message }))
    if (!isRefusal) console.error(error)
  }
}).listen(Number(PORT), '127.0.0.1', () => console.log(`storefront on http://127.0.0.1:${PORT}`))

/** One e-mail for each paid order. A file with the order's number can be made only once, whenever this process dies. */
function sendMail({ number, customer = '', lines, total }: OrderDetails): void {
  const email = customers.get(customer)?.email
  if (email === undefined) return

  const draft = join(FOLDER, 'mails/draft')
  const goods = lines.map(({ name, quantity }) => `${quantity} × ${name}`).join(', ')
  writeFileSync(draft, `To: ${email}\n\nThank you for order ${number}: ${goods}, ${total} in all.\n`)

  try {
    linkSync(draft, join(FOLDER, `mails/order-${number}.txt`))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }

  rmSync(draft)
}

for (;;) {
  try {
    for await (const order of shop.orderEvents({ after: Number(readOr('position', '0')) })) {
      if (order.state === 'placed') sendMail(order)
      write('position', String(order.position))
    }
  } catch (error) {
    // Such as a shop that was restored from a copy, and says what to compare. Then all its orders are read again.
    console.error(error)
    if (error instanceof BazaarError && error.reason === 'INVALID') write('position', '0')
    await new Promise(resolve => setTimeout(resolve, 1000))
  }
}
