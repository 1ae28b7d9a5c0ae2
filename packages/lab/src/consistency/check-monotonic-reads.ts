import { getStockChanges, type LogEntry } from '@bazaar/contract'
import { CallIndex } from './call-index.ts'
import type { ConsistencyResult, LookupOperation, ShopCall } from './shop-call.ts'
import { type ModelProduct, ShopModel } from './shop-model.ts'

/** A state of a product that a front-end has shown or confirmed. Later look-ups at that front-end must not show an older state. */
interface Seen {
  readonly frontend: string
  readonly name: string
  readonly returned: number
  /** The index of the log entry that led to this state; 0 while it is unknown. */
  index: number
  /** A description of this state, for the error message. */
  readonly what: string
}

/**
 * Checks for stale reads (invariant I7 in `docs/design.md`). A product look-up must not return older data than the same
 * front-end has already returned, or has confirmed to a writer.
 */
export function checkMonotonicReads(
  log: readonly LogEntry[],
  lookups: readonly LookupOperation[],
  calls: readonly ShopCall[],
): ConsistencyResult {
  const causes = new CallIndex(calls)
  const versions = Map.groupBy(versionsOf(log, causes), ({ name }) => name)
  const acknowledged = Map.groupBy(acknowledgementsOf(log, causes), place)

  for (const [at, group] of Map.groupBy(lookups, place)) {
    const [{ name }] = group as [LookupOperation]
    const explanation = checkPlace([nothing, ...(versions.get(name) ?? [])], group, acknowledged.get(at) ?? [])
    if (explanation !== null) return { ok: false, explanation }
  }

  return { ok: true }
}

function acknowledgementsOf(log: readonly LogEntry[], causes: CallIndex): Seen[] {
  return log.flatMap(entry => {
    const names = changedProducts(entry)
    return causes.findCalls(entry).flatMap(({ frontend, returned, outcome }) => {
      if (returned === null || outcome === null || 'refused' in outcome) return []
      return names.map(name => ({ frontend, name, returned, index: entry.index, what: `acknowledged at ${returned}` }))
    })
  })
}

function place({ frontend, name }: { frontend: string; name: string }): string {
  return `${frontend} ${name}`
}

function checkPlace(versions: readonly Version[], lookups: readonly LookupOperation[], acknowledged: readonly Seen[]) {
  const shown = lookups.map(lookup => ({ ...lookup, index: 0, what: describe(lookup) }))
  const seen: Seen[] = [...acknowledged, ...shown].sort((a, b) => a.returned - b.returned)
  let before = 0
  let newest: Pick<Seen, 'index' | 'what'> = { index: 0, what: 'the start' }

  /** The position in `versions` of the newest state that a client has seen. */
  let from = 0
  for (const lookup of shown.sort((a, b) => a.invoked - b.invoked)) {
    // Finds the newest state that any client had seen before this look-up began. The look-up must not show an older one.
    for (let next = seen[before]; next !== undefined && next.returned < lookup.invoked; next = seen[++before]) {
      if (next.index > newest.index) newest = next
    }

    while ((versions[from] as Version).index < newest.index) from += 1
    const index = oldestShowing(versions, from, lookup)
    if (index === null) return `${lookup.what}: no state from log index ${newest.index} on (${newest.what}) shows that`

    lookup.index = index
  }

  return null
}

function describe({ frontend, name, invoked, returned, product }: LookupOperation): string {
  const shown = product === null ? 'nothing' : `${product.quantity} at ${product.price}`
  return `${frontend} ${invoked}–${returned}: look-up of ${name} showed ${shown}`
}

/** The state of a product after the log entry with this `index`. */
interface Version extends ModelProduct {
  readonly index: number
  /** When the client sent the request that produced this version of the product; minus infinity if no request did. */
  readonly invoked: number
}

/** The state of every product before the first entry of the log. */
const nothing: Version = {
  index: 0,
  invoked: Number.NEGATIVE_INFINITY,
  price: 0,
  quantity: 0,
  isInactive: true,
  perCustomer: null,
}

function versionsOf(log: readonly LogEntry[], causes: CallIndex) {
  const shop = new ShopModel()
  return log.flatMap(entry => {
    shop.apply(entry)
    return changedProducts(entry).map(name => {
      const product = shop.products.get(name) as ModelProduct
      return { ...product, name, index: entry.index, invoked: causes.getFirstInvocationTime(entry) }
    })
  })
}

/** Searches one product's history (`versions`) for the first version that a look-up could have seen. Returns its log index. */
function oldestShowing(versions: readonly Version[], from: number, { product, returned }: LookupOperation) {
  for (let at = from; at < versions.length; at++) {
    const { index, price, quantity, isInactive, invoked } = versions[at] as Version
    const isShown = isInactive ? product === null : price === product?.price && quantity === product.quantity
    if (isShown && invoked <= returned) return index
  }

  return null
}

function changedProducts(entry: LogEntry): readonly string[] {
  if (entry.type === 'product' || entry.type === 'withdrawn') return [entry.name]
  return getStockChanges(entry).flatMap(({ name, stock }) => (stock === 0 ? [] : [name]))
}
