import { createHmac } from 'node:crypto'
import { request as httpRequest, type RequestOptions } from 'node:http'
import { request as httpsRequest } from 'node:https'
import type { OrderEvent } from '@bazaar/client'
import { createPinnedLookup, rejectMetadataService, resolveGuardedHost } from '@bazaar/client/address-guard'
import {
  type Clock,
  extractBasicAuth,
  isBookkeepingEvent,
  type LogEntry,
  type WebhookHeaders,
  type WebhookPayload,
} from '@bazaar/contract'
import type { StoredWebhook } from '@bazaar/data-directory'
import { listOrderActions } from '../../events/order-actions.ts'

/** The timeout for a delivery. Later changes queue up behind a receiver that hangs, so the wait must end. */
const deliveryTimeoutMs = 15_000

export const getEventTimeMs = ({ updatedAt }: OrderEvent): number => (updatedAt === null ? 0 : Date.parse(updatedAt))

export function isSentToWebhooks(entry: LogEntry): boolean {
  return listOrderActions(entry).length > 0 && !isPackerClaim(entry) && !isBookkeepingEvent(entry)
}

/** Whether an entry only records who is packing an order. */
function isPackerClaim(entry: LogEntry): boolean {
  if (entry.type !== 'order' || !entry.change) return false

  const { data = {}, ...otherChanges } = entry.change
  return Object.keys(otherChanges).length === 0 && Object.keys(data).join() === 'packer'
}

/** Posts an event, signed as standardwebhooks.com specifies, and returns the HTTP status. Doesn't follow redirects. */
export async function postWebhookEvent(
  webhook: StoredWebhook,
  event: OrderEvent,
  clock: Clock,
  signal: AbortSignal,
): Promise<number> {
  // Keep webhooks out of the private network (SSRF). This runs before each delivery, because DNS records can change.
  const { all: addresses, privateAddress } = await resolveGuardedHost(webhook.url)
  if (privateAddress !== undefined && !webhook.mayBeInside) {
    throw new Error(`${privateAddress} is in this server's own network`)
  }
  rejectMetadataService(addresses)

  const payload: WebhookPayload = { type: 'order.changed', timestamp: event.updatedAt, data: event }
  const body = JSON.stringify(payload)
  const { url, headers: authHeader } = extractBasicAuth(webhook.url)
  const options: RequestOptions = {
    method: 'POST',
    headers: {
      ...authHeader,
      'content-type': 'application/json',
      'user-agent': 'Bazaar',
      ...createSignedHeaders(webhook.secret, event, body),
    },
    signal,
    lookup: createPinnedLookup(addresses),
  }

  return sendRequest(url.href, options, body, clock)
}

function createSignedHeaders(secret: string, event: OrderEvent, body: string): WebhookHeaders {
  // A restore from a backup can reuse an event's position, so the ID also includes the time.
  const id = `msg_${event.position}_${getEventTimeMs(event).toString(36)}`
  const timestamp = Math.floor(Date.now() / 1000)
  const key = Buffer.from(secret.slice('whsec_'.length), 'base64')
  const signature = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')

  return {
    'webhook-id': id,
    'webhook-timestamp': String(timestamp),
    'webhook-signature': `v1,${signature}`,
  }
}

/** Resolves with the HTTP status once the request has closed. An error after the status has arrived is ignored. */
function sendRequest(url: string, options: RequestOptions, body: string, clock: Clock): Promise<number> {
  return new Promise((resolve, reject) => {
    const request = url.startsWith('https:') ? httpsRequest(url, options) : httpRequest(url, options)
    const onTimeout = () => request.destroy(new Error(`no response within ${deliveryTimeoutMs / 1000} s`))
    const timer = clock.setTimer(onTimeout, deliveryTimeoutMs)
    let outcome: number | Error | undefined

    request.on('response', response => {
      outcome = response.statusCode
      response.resume()
    })
    request.on('error', error => {
      outcome ??= error
    })
    request.on('close', () => {
      clock.clearTimer(timer)
      if (typeof outcome === 'number') resolve(outcome)
      else reject(outcome ?? new Error('no response'))
    })

    request.end(body)
  })
}
