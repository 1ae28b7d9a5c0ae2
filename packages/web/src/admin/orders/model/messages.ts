import type { MessageRequest, MessageResult, SkippedOrder } from '@bazaar/contract'
import { requestWithRetry } from '../../../shared/api.ts'

export type { SkippedOrder }

/** Orders that are far apart take a write each, and this many still finish within the request timeout. */
const ordersPerRequest = 50

export interface SentMessage {
  /** Includes the orders that already had this text, since an attempt whose response was lost may have queued it. */
  readonly sentCount: number
  readonly skipped: readonly SkippedOrder[]
}

/** Safe to repeat, because an order gets each text once. @throws ApiRequestError */
export async function sendMessage(text: string, orderNumbers: readonly number[]): Promise<SentMessage> {
  const orders = [...new Set(orderNumbers)]
  const result = await requestInBatches({ text, orders })
  const skipped = result.skipped.filter(({ reason }) => reason !== 'duplicate')

  return { sentCount: orders.length - skipped.length, skipped }
}

/** Stops early once `signal` aborts. @throws ApiRequestError */
export function previewMessage(
  text: string,
  orderNumbers: readonly number[],
  signal: AbortSignal,
): Promise<MessageResult> {
  return requestInBatches({ text, orders: [...orderNumbers], preview: true }, signal)
}

async function requestInBatches(request: MessageRequest, signal?: AbortSignal): Promise<MessageResult> {
  const skipped: SkippedOrder[] = []
  let preview: MessageResult['preview']

  for (let start = 0; start < request.orders.length && !signal?.aborted; start += ordersPerRequest) {
    const body = { ...request, orders: request.orders.slice(start, start + ordersPerRequest) }
    const { data } = await requestWithRetry('POST', '/page/messages', { body, isRepeatable: true })

    skipped.push(...data.skipped)
    if (!preview?.email) preview = data.preview
  }

  return { skipped, preview }
}
