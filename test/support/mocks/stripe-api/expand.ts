import { check } from './errors.ts'
import { listLineItems, listObjects } from './lists.ts'
import type { ObjectStore } from './object-store.ts'
import type { Params } from './types.ts'

/** Stripe's limit on the steps in a path. */
const maxDepth = 4

/** Returns a copy of a response body in which the IDs along each path are replaced by their objects. */
export function expand(store: ObjectStore, body: object, paths: readonly string[] = []): object {
  const copy = structuredClone(body)

  for (const path of paths) {
    const steps = path.split('.')
    check(steps.length <= maxDepth, `You cannot expand more than ${maxDepth} levels (${path}).`)
    expandPath(store, copy, steps)
  }

  return copy
}

function expandPath(store: ObjectStore, parent: Params | null, steps: readonly string[]): void {
  const [step, ...rest] = steps
  if (step === undefined || parent === null) return

  if (Array.isArray(parent)) {
    for (const item of parent) expandPath(store, item, steps)
    return
  }

  const value = parent[step] === undefined ? getIncludable(store, parent, step) : parent[step]
  check(value !== undefined, `This property cannot be expanded (${step}).`)

  parent[step] = structuredClone(store.objects.get(value) ?? value)
  expandPath(store, parent[step], rest)
}

/** Returns a member that appears only when it's expanded. Lists stop after ten entries, and breakdowns stay empty. */
function getIncludable(store: ObjectStore, { id, object }: Params, member: string): unknown {
  if (object === 'checkout.session' && member === 'line_items') return listLineItems(store, id, {})
  if (object === 'charge' && member === 'refunds') {
    return listObjects(store, 'refund', { charge: id }, `/v1/charges/${id}/refunds`, ['charge'])
  }
  if (member === 'breakdown') return { discounts: [], taxes: [] }

  return member === 'discounts' || member === 'taxes' ? [] : undefined
}
