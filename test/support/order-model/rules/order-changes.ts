import { isDeepStrictEqual } from 'node:util'
import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { asJson } from '../../as-json.ts'
import { omit } from '../values.ts'
import type { Plan } from './plan.ts'
import { pay, setData } from './reservations.ts'

export type ChangeRule = (plan: Plan, body: OrderChange) => void

/** Applies a rule to a copy of the order, and adds the preconditions that every change has. */
export function changeOrder(plan: Plan, rule: ChangeRule, number: number, body: OrderChange, ifMatch?: string): void {
  const old = plan.model.orders[number - 1]
  if (plan.rejectIf(!old, 'ORDER_NOT_FOUND')) return

  plan.order = structuredClone(old)
  rule(plan, body)
  const isUnchanged = plan.holdSeconds === undefined && isDeepStrictEqual(asJson(plan.order), asJson(old))
  plan.isRedundant = isUnchanged && plan.rejections.length === 0

  // Two people may each have paid out the same refund, so one with a method is checked even if it changes nothing.
  const checksVersion = ifMatch !== undefined && (!plan.isRedundant || body.refundMethod !== undefined)
  plan.rejectIf(checksVersion && hasChangedSince(plan.model.listVersions(number), ifMatch), 'CHANGED')
  if (plan.isRedundant) return

  plan.rejectIf(old.type === 'sell' && rule !== setData && rule !== pay, 'WRONG_STATE')
  plan.rejectIf(body.ifState !== undefined && body.ifState !== old.state, 'WRONG_STATE')
}

/** A new version with the same content isn't a change. */
function hasChangedSince(versions: readonly OrderDetails[], version: string): boolean {
  const start = versions.findIndex(order => order.version === version)
  const [read, ...later] = versions.slice(start).map(order => omit(order, 'version', 'updatedAt'))
  return later.some(order => !isDeepStrictEqual(order, read))
}
