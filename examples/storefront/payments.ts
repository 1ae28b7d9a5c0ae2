/** A mock payment provider. Its webhooks arrive twice, late and out of order, as a real provider's may. */
import { createHmac, randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import type { CheckoutSession } from './service.ts'

const { PORT = '3001', STOREFRONT_URL = 'http://127.0.0.1:3000', LATE_MS = '2000', PAYMENTS_SECRET = '' } = process.env

/** This card is always declined. All others succeed. */
const declinedCard = '4000000000000002'

const sessions = new Map<string, CheckoutSession>()

/** How many webhooks the storefront hasn't acknowledged yet. */
let pendingWebhooks = 0

const deliveriesPerEvent = 2

/** Notifies the storefront that a session has changed. Each webhook is retried until it is acknowledged. */
function notifyStorefront(sessionId: string): void {
  for (let delivery = 0; delivery < deliveriesPerEvent; delivery++) {
    pendingWebhooks++
    void deliverWebhook(JSON.stringify({ page: sessionId })).then(() => pendingWebhooks--)
  }
}

async function deliverWebhook(body: string): Promise<void> {
  await new Promise(resolve => setTimeout(resolve, Math.random() * Number(LATE_MS)))

  const time = String(Math.floor(Date.now() / 1000))
  const signature = createHmac('sha256', PAYMENTS_SECRET).update(`${time}.${body}`).digest('hex')
  const request = { method: 'POST', headers: { signature, time }, body }

  const response = await fetch(`${STOREFRONT_URL}/payments`, request).catch(() => null)
  if (response?.ok !== true) return deliverWebhook(body)
}

function fail(message: string): never {
  throw new Error(message)
}

/** The actions at `/pages/:id/:action`. */
const actions: Record<string, (session: CheckoutSession, body: { card?: string; amount?: number }) => void> = {
  close(session) {
    if (session.state === 'paid') fail('this session is already paid')
    session.state = 'closed'
  },
  pay(session, { card }) {
    if (session.state !== 'open') fail(`this session is ${session.state}`)
    if (card === declinedCard) fail('the card was declined')
    session.state = 'paid'
    notifyStorefront(session.id)
  },
  refund(session, { amount = session.amount }) {
    if (session.state !== 'paid') fail("this session hasn't been paid")
    session.refunded = Math.min(session.amount, session.refunded + amount)
    notifyStorefront(session.id)
  },
}

function createSession({
  order,
  amount,
  minutes,
}: {
  order: number
  amount: number
  minutes: number
}): CheckoutSession {
  const id = randomUUID()
  const session: CheckoutSession = {
    id,
    url: `http://127.0.0.1:${PORT}/pages/${id}/pay`,
    order,
    amount,
    state: 'open',
    refunded: 0,
  }

  sessions.set(id, session)

  const expire = () => {
    if (session.state === 'open') session.state = 'closed'
  }
  setTimeout(expire, minutes * 60_000).unref()

  return session
}

function route(method = '', url = '', body = {}): unknown {
  const [, resource, id = '', action = ''] = url.split('/')
  if (resource === 'untaken') return pendingWebhooks
  if (id === '')
    return method === 'POST' ? createSession(body as Parameters<typeof createSession>[0]) : [...sessions.values()]

  const session = sessions.get(id) ?? fail('no such session')
  if (Object.hasOwn(actions, action)) actions[action]?.(session, body)
  return session
}

createServer(async (request, response) => {
  const body = JSON.parse((await text(request)) || '{}')
  try {
    response.end(`${JSON.stringify(route(request.method, request.url, body))}\n`)
  } catch (error) {
    response.writeHead(409).end(`${JSON.stringify((error as Error).message)}\n`)
  }
}).listen(Number(PORT), '127.0.0.1', () => console.log(`payments on http://127.0.0.1:${PORT}`))
