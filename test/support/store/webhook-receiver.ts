import { createHmac, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

export interface WebhookReceiver {
  /** Has a random path, as the URLs of many services do, which makes it a secret. */
  url: string
  /** The value for `HOOK_SECRET`. */
  secret: string
  /** The orders for which a correctly signed event has arrived. */
  orderNumbers: Set<number>
  stop: () => void
}

export async function startWebhookReceiver(): Promise<WebhookReceiver> {
  const key = randomBytes(24)
  const orderNumbers = new Set<number>()

  const server = createServer(async (request, response) => {
    // A server that loses power leaves its request unfinished.
    const body = await text(request).catch(() => '')
    const { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signatures } = request.headers
    const signature = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')

    if (signatures?.includes(signature)) orderNumbers.add(JSON.parse(body).data.number)
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${randomBytes(16).toString('hex')}`,
    secret: `whsec_${key.toString('base64')}`,
    orderNumbers,
    stop: () => server.close().closeAllConnections(),
  }
}
