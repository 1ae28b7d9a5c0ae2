import { closeDispute } from './disputes.ts'
import { ApiError } from './errors.ts'
import { expand } from './expand.ts'
import { listEvents, listLineItems, listObjects } from './lists.ts'
import type { ObjectStore } from './object-store.ts'
import { createRefund } from './refunds.ts'
import { createSession, expireSession } from './sessions.ts'
import { confirmTestPayment, submitTestEvidence } from './test-cards.ts'
import type { ApiRequest, ApiResponse, ObjectType } from './types.ts'

/** The type of each collection's objects, and the members by which its list can be filtered. */
const collections = new Map<string, { type: ObjectType; filters: string[] }>([
  ['checkout/sessions', { type: 'checkout.session', filters: ['status', 'payment_intent'] }],
  ['payment_intents', { type: 'payment_intent', filters: [] }],
  ['charges', { type: 'charge', filters: ['payment_intent'] }],
  ['refunds', { type: 'refund', filters: ['payment_intent', 'charge'] }],
  ['disputes', { type: 'dispute', filters: ['payment_intent', 'charge'] }],
  ['events', { type: 'event', filters: [] }],
])

/** Carries out an API request. `origin` is where the mock serves Stripe Checkout. */
export function execute(store: ObjectStore, request: ApiRequest, origin: string): ApiResponse {
  try {
    return { status: 200, body: expand(store, route(store, request, origin), request.params.expand) }
  } catch (error) {
    if (error instanceof ApiError) return error.response
    throw error
  }
}

function route(store: ObjectStore, { method, path, params }: ApiRequest, origin: string): object {
  const [, name = '', id = '', action] = /^\/v1\/(checkout\/sessions|\w+)(?:\/(\w+))?(?:\/(\w+))?$/.exec(path) ?? []

  switch ([method, name, id && ':id', action].filter(Boolean).join(' ')) {
    case 'GET account':
      return store.settings.account
    case 'GET events':
      return listEvents(store, params)
    case 'POST checkout/sessions':
      return createSession(store, params, origin)
    case 'GET checkout/sessions :id line_items':
      return listLineItems(store, id, params)
    case 'POST checkout/sessions :id expire':
      return expireSession(store, store.get('checkout.session', id))
    case 'POST refunds':
      return createRefund(store, params)
    case 'POST payment_intents':
      return confirmTestPayment(store, params)
    case 'POST disputes :id':
      return submitTestEvidence(store, store.get('dispute', id), params)
    case 'POST disputes :id close':
      return closeDispute(store, store.get('dispute', id), 'lost')
  }

  const collection = collections.get(name)
  if (method !== 'GET' || action || !collection) throw new ApiError(404, `The mock doesn't support ${method} ${path}.`)

  return id ? store.get(collection.type, id) : listObjects(store, collection.type, params, path, collection.filters)
}
