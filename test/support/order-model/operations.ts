import type { OrderChange } from '@bazaar/contract'
import { type NewOrder, placeOrder } from './rules/new-orders.ts'
import { type ChangeRule, changeOrder } from './rules/order-changes.ts'
import type { Plan } from './rules/plan.ts'
import type { Caller } from './rules/state.ts'

/** What to ask of the shop, along with the rule that predicts the outcome. */
export interface Operation {
  kind: string
  method: string
  path: string
  body?: object
  ifMatch?: string
  predict(plan: Plan, sender: Sender): void
}

export interface Sender {
  by: Caller
  /** The idempotency key. */
  key: string
}

export const getProductPath = (name: string): string => `/products/${encodeURIComponent(name)}`

export function createProductChange<Body extends object>(
  rule: (plan: Plan, name: string, body: Body) => void,
  method: 'PUT' | 'POST' | 'DELETE',
  name: string,
  body?: Body,
): Operation {
  const path = getProductPath(name) + (method === 'POST' ? '/stock' : '')
  return { kind: rule.name, method, path, body, predict: plan => rule(plan, name, body) }
}

export function createOrder(kind: string, body: NewOrder): Operation {
  return { kind, method: 'POST', path: '/orders', body, predict: (plan, sender) => placeOrder(plan, body, sender) }
}

export function createOrderChange(rule: ChangeRule, number: number, body: OrderChange, ifMatch?: string): Operation {
  const predict = (plan: Plan) => changeOrder(plan, rule, number, body, ifMatch)
  return { kind: rule.name, method: 'PATCH', path: `/orders/${number}`, body, ifMatch, predict }
}
