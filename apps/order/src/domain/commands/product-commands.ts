import {
  BazaarError,
  type Command,
  type LogEvent,
  maxProducts,
  type ProductLogEvent,
  toPublicProduct,
} from '@bazaar/contract'
import { insufficientStockError } from '../state/errors.ts'
import { applyProductEvent } from '../state/stock-table.ts'
import type { Batch, Decision } from './batch.ts'

type ProductCommand = Extract<Command, { type: 'product' | 'put' | 'withdraw' | 'stock' | 'restock' }>

export function processProductCommand(batch: Batch, command: ProductCommand): Decision {
  const name = batch.resolveName(command.name)
  switch (command.type) {
    case 'product': {
      // With a quantity, the command means "create if missing", so an existing product is left as it is.
      if (command.quantity !== undefined && batch.product(name) !== null) return batch.confirmProduct(name)

      const { type, name: _name, ...fields } = command
      return acceptProductEvent(batch, { type, name, ...fields })
    }
    case 'put':
      return putProduct(batch, name, command)
    case 'withdraw':
      return deactivateProduct(batch, name, command.key)
    default:
      return adjustStock(batch, name, command)
  }
}

/** Creates or updates a product. An update may leave out the price. */
function putProduct(batch: Batch, name: string, command: ProductCommand & { type: 'put' }): Decision {
  const { type: _type, name: _name, price: requestedPrice, key, ...fields } = command
  const price = requestedPrice ?? batch.product(name)?.price
  if (price === undefined) {
    throw new BazaarError('INVALID', `price is missing: ${JSON.stringify(name)} is a new product, so it needs one`)
  }

  return acceptProductEvent(batch, { type: 'product', name, price, ...fields, key })
}

function deactivateProduct(batch: Batch, name: string, key: string): Decision {
  const product = batch.requireActiveProduct(name)
  const event: LogEvent = { type: 'withdrawn', name, at: batch.now, key }

  const decision = batch.accept(event, { gone: toPublicProduct(name, product) })
  batch.setProduct(name, { ...product, isInactive: true })
  return decision
}

/** Adds or removes units. A `restock` command has an effect only if the product is sold out. */
function adjustStock(batch: Batch, name: string, command: ProductCommand & { type: 'stock' | 'restock' }): Decision {
  const { type, quantity, key } = command
  const current = batch.requireActiveProduct(name)
  if (type === 'restock' && current.quantity > 0) return batch.confirmProduct(name)

  const { counted, reason, ifCorrections } = type === 'stock' ? command : {}
  if (ifCorrections !== undefined && ifCorrections !== current.corrections) {
    throw new BazaarError('CHANGED', `someone else has corrected the stock of ${JSON.stringify(name)}`)
  }

  const updated = { ...current, quantity: current.quantity + quantity, corrections: current.corrections + 1 }
  if (updated.quantity < 0) throw insufficientStockError(name, -quantity, current)

  const event: LogEvent = { type: 'stock', name, quantity, counted, reason, at: undefined, key }
  event.at = batch.getTimestamp(event)

  const decision = batch.accept(event, { product: toPublicProduct(name, updated) })
  batch.setProduct(name, updated)
  return decision
}

function acceptProductEvent(batch: Batch, event: ProductLogEvent): Decision {
  const existing = batch.product(event.name)
  if (existing === null && batch.productCount >= maxProducts) {
    throw new BazaarError('INVALID', `a shop can have at most ${maxProducts} products: ${event.name} cannot be added`)
  }

  const product = applyProductEvent(existing, event)
  const timestampedEvent = { ...event, at: batch.getTimestamp(event) }
  const decision = batch.accept(timestampedEvent, { product: toPublicProduct(event.name, product) })

  if (existing === null) batch.productCount++
  batch.setProduct(event.name, product)
  if (event.perCustomer !== undefined) {
    batch.purchaseLimits.setLimit(event.name, event.perCustomer, batch.nextOrderNumber)
  }

  return decision
}
