/** Stands for a payment service. Its messages come twice, late and in any order, as those of real services may. */
import { createHmac, randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import type { CheckoutSession } from './service.ts'

const { PORT = '3001', STOREFRONT_URL = 'http://127.0.0.1:3000', LATE_MS = '2000', PAYMENTS_SECRET = '' } = process.env

/** This card is always refused. All others pay. */
const refusedCard = '4000000000000002'

const pages = new Map<string, CheckoutSession>()

/** How many messages the storefront has not taken yet. */
let untaken = 0

/** Says twice that something has happened on a page, and repeats each message until the storefront has taken it. */
function tell(page: string): void {
  for (const body of [JSON.stringify({ page }), JSON.stringify({ page })]) {
    untaken++
    void send(body).then(() => untaken--)
  }
}

async function send(body: string): Promise<void> {
  await new Promise(resolve => setTimeout(resolve, Math.random() * Number(LATE_MS)))
  const time = String(Math.floor(Date.now() / 1000))
  const signature = createHmac('sha256', PAYMENTS_SECRET).update(`${time}.${body}`).digest('hex')
  const message = { method: 'POST', headers: { signature, time }, body }
  const answer = await fetch(`${STOREFRONT_URL}/payments`, message).catch(() => null)
  if (answer?.ok !== true) return send(body)
}

const refuse = (why: string): never => {
  throw new Error(why)
}

/** What can be done with a page. */
const actions: Record<string, (page: CheckoutSession, body: { card?: string; amount?: number }) => void> = {
  close(page) {
    if (page.state === 'paid') refuse('somebody has paid')
    page.state = 'closed'
  },
  pay(page, { card }) {
    if (page.state !== 'open') refuse(`this page is ${page.state}`)
    if (card === refusedCard) refuse('this card is refused')
    page.state = 'paid'
    tell(page.id)
  },
  refund(page, { amount = page.amount }) {
    if (page.state !== 'paid') refuse('nobody has paid')
    page.refunded = Math.min(page.amount, page.refunded + amount)
    tell(page.id)
  },
}

function open({ order, amount, minutes }: { order: number; amount: number; minutes: number }): CheckoutSession {
  const id = randomUUID()
  const page: CheckoutSession = {
    id,
    url: `http://127.0.0.1:${PORT}/pages/${id}/pay`,
    order,
    amount,
    state: 'open',
    refunded: 0,
  }

  pages.set(id, page)
  setTimeout(() => page.state === 'open' && actions.close?.(page, {}), minutes * 60_000).unref()
  return page
}

function answerTo(method = '', url = '', body = {}): unknown {
  const [, kind, id = '', action = ''] = url.split('/')
  if (kind === 'untaken') return untaken
  if (id === '') return method === 'POST' ? open(body as Parameters<typeof open>[0]) : [...pages.values()]

  const page = pages.get(id) ?? refuse('there is no such page')
  actions[action]?.(page, body)
  return page
}

createServer(async (request, response) => {
  const body = JSON.parse((await text(request)) || '{}')
  try {
    response.end(`${JSON.stringify(answerTo(request.method, request.url, body))}\n`)
  } catch (error) {
    response.writeHead(409).end(`${JSON.stringify((error as Error).message)}\n`)
  }
}).listen(Number(PORT), '127.0.0.1', () => console.log(`payments on http://127.0.0.1:${PORT}`))
