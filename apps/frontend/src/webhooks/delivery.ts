import { createHmac } from 'node:crypto'
import { request as plainRequest } from 'node:http'
import { request as secureRequest } from 'node:https'
import type { OrderEvent } from '@bazaar/client'
import { resolveWebhookHost } from '@bazaar/client/webhook-host'
import type { Clock } from '@bazaar/contract'
import type { StoredWebhook } from '@bazaar/data-directory'

/** The timeout for a webhook delivery. Later changes wait behind a receiver that hangs, so the wait must end. */
const answerMaxMs = 15_000

export const getEventTimeMs = ({ updatedAt }: OrderEvent): number => (updatedAt === null ? 0 : Date.parse(updatedAt))

/** Posts a webhook, signed as standardwebhooks.com specifies, and returns the HTTP status. Follows no redirect. */
export async function postWebhookEvent(
  hook: StoredWebhook,
  data: OrderEvent,
  clock: Clock,
  signal: AbortSignal,
): Promise<number> {
  // Keeps webhooks from reaching the private network (SSRF). Checked before each delivery, because DNS records can change.
  const { all, privateAddress } = await resolveWebhookHost(hook.url)
  if (privateAddress !== undefined && !hook.mayBeInside)
    throw new Error(`${privateAddress} is in this machine's own network`)

  // `position` is the event's sequence number. A restore from a backup may reuse it, so the time is added to keep the id unique.
  const id = `msg_${data.position}_${getEventTimeMs(data).toString(36)}`
  const seconds = Math.floor(Date.now() / 1000)
  const body = JSON.stringify({ type: 'order.changed', timestamp: data.updatedAt, data })
  const key = Buffer.from(hook.secret.slice('whsec_'.length), 'base64')
  const headers = {
    'content-type': 'application/json',
    'user-agent': 'Bazaar',
    'webhook-id': id,
    'webhook-timestamp': seconds,
    'webhook-signature': `v1,${createHmac('sha256', key).update(`${id}.${seconds}.${body}`).digest('base64')}`,
  }

  const send = hook.url.startsWith('https:') ? secureRequest : plainRequest
  return new Promise((resolve, reject) => {
    const request = send(hook.url, {
      method: 'POST',
      headers,
      signal,
      lookup: (_host, _options, found) => found(null, all),
    })

    const timer = clock.setTimer(
      () => request.destroy(new Error(`no answer within ${answerMaxMs / 1000} s`)),
      answerMaxMs,
    )
    let outcome: number | Error | undefined
    request.on('response', answer => {
      outcome = answer.resume().statusCode
    })
    request.on('error', error => {
      outcome ??= error
    })
    request.on('close', () => {
      clock.clearTimer(timer)
      if (typeof outcome === 'number') resolve(outcome)
      else reject(outcome ?? new Error('no answer'))
    })
    request.end(body)
  })
}
