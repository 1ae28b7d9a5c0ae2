import { getStockChanges, type LogEntry, type OrderRecord } from '@bazaar/contract'
import type { CallIndex } from './call-index.ts'
import type { LookupOperation } from './shop-call.ts'
import { type ModelProduct, ShopModel } from './shop-model.ts'

/** The state of a product after the log entry with this `index`. */
export interface ProductVersion extends ModelProduct {
  readonly name: string
  readonly index: number
  /** When the client sent the request that produced this version, or -Infinity if no request did. */
  readonly invoked: number
  /** The units that are reserved or waiting to ship. They're still on hand. */
  readonly openUnits: number
  readonly corrections: number
}

/** The state of every product before the first log entry. */
export const initialVersion: ProductVersion = {
  name: '',
  index: 0,
  invoked: Number.NEGATIVE_INFINITY,
  price: 0,
  balance: 0,
  isInactive: true,
  perCustomer: null,
  openUnits: 0,
  corrections: 0,
}

/** Returns every state that the products have had, as customers or staff see them, in the log's order. */
export function buildProductVersions(log: readonly LogEntry[], callIndex: CallIndex): ProductVersion[] {
  const shop = new ShopModel()
  const latestVersions = new Map<string, ProductVersion>()

  return log.flatMap(entry => {
    const getOrder = () => (entry.type === 'order' ? shop.orders[entry.number - 1] : undefined)
    const orderBefore = getOrder()
    shop.apply(entry)

    return listEntryProducts(entry).flatMap(({ name, stock }) => {
      const openUnitsChange = countOpenUnits(getOrder(), name) - countOpenUnits(orderBefore, name)
      if (entry.type === 'order' && stock === 0 && openUnitsChange === 0) return []

      const previous = latestVersions.get(name) ?? initialVersion
      const version: ProductVersion = {
        ...(shop.products.get(name) as ModelProduct),
        name,
        index: entry.index,
        invoked: callIndex.getFirstInvocationTime(entry),
        openUnits: previous.openUnits + openUnitsChange,
        corrections: previous.corrections + (entry.type === 'stock' ? 1 : 0),
      }
      latestVersions.set(name, version)
      return [version]
    })
  })
}

/** Whether a lookup shows this version. With a token, it must have the staff-only fields, otherwise none. */
export function isShownBy(version: ProductVersion, { product, hasToken }: LookupOperation): boolean {
  const { price, balance, isInactive, openUnits, corrections } = version
  if (isInactive || product === null) return isInactive && product === null
  if (product.price !== price || product.quantity !== Math.max(0, balance)) return false
  if (!hasToken) return product.onShelf === undefined

  return (
    product.onShelf === Math.max(0, balance + openUnits) &&
    (product.shortage ?? 0) === Math.max(0, -balance) &&
    product.corrections === corrections
  )
}

/** Lists the products that an entry names, each with the change in its stock. */
function listEntryProducts(entry: LogEntry): readonly { name: string; stock: number }[] {
  if (entry.type === 'product' || entry.type === 'withdrawn') return [{ name: entry.name, stock: 0 }]
  return getStockChanges(entry)
}

function countOpenUnits(order: OrderRecord | undefined, name: string): number {
  const isOpen = order?.state === 'held' || (order?.state === 'placed' && order.packed === false)
  const line = order?.lines.find(line => line.name === name)
  return isOpen && line !== undefined ? line.quantity - line.returned : 0
}
