import { BazaarError, type Command, type LogEvent, maxProducts, type ProductLogEvent } from '@bazaar/contract'
import type { Batch, Decision } from './batch.ts'
import { insufficientStockError } from './errors.ts'
import { applyProductEvent, toPublicProduct } from './stock-table.ts'

type ProductCommand = Extract<Command, { type: 'product' | 'put' | 'withdraw' | 'stock' | 'restock' }>

export function processProductCommand(batch: Batch, command: ProductCommand): Decision {
  const name = batch.resolveName(command.name)
  switch (command.type) {
    case 'product': {
      const { type, name: _, ...wanted } = command
      // With a quantity, the command means "create if missing", so an existing product is left as it is.
      const exists = wanted.quantity !== undefined && batch.product(name) !== null
      return exists ? batch.confirmProduct(name) : set(batch, { type, name, ...wanted })
    }
    case 'put': {
      const { type: _, name: __, price = batch.product(name)?.price, key, ...wanted } = command
      if (price !== undefined) return set(batch, { type: 'product', name, price, ...wanted, key })
      throw new BazaarError(
        'INVALID',
        `price is missing: a new product needs one, and there is none named ${JSON.stringify(name)}`,
      )
    }
    case 'withdraw': {
      const product = batch.requireActiveProduct(name)
      const fact = { type: 'withdrawn' as const, name, at: batch.now, key: command.key }
      const ruling = batch.accept(fact, { gone: toPublicProduct(name, product) })
      batch.setProduct(name, { ...product, isInactive: true })

      return ruling
    }
    default: {
      const { type, quantity, key } = command
      const known = batch.requireActiveProduct(name)
      if (type === 'restock' && known.quantity > 0) return batch.confirmProduct(name)

      const { counted, reason } = type === 'stock' ? command : {}
      const product = { ...known, quantity: known.quantity + quantity }
      if (product.quantity < 0) throw insufficientStockError(name, -quantity, known)

      const fact: LogEvent = { type: 'stock', name, quantity, counted, reason, at: undefined, key }
      fact.at = batch.getTimestamp(fact)
      const ruling = batch.accept(fact, { product: toPublicProduct(name, product) })
      batch.setProduct(name, product)

      return ruling
    }
  }
}

function set(batch: Batch, fact: ProductLogEvent): Decision {
  const known = batch.product(fact.name)
  if (known === null && batch.productCount >= maxProducts) {
    throw new BazaarError('INVALID', `a shop has at most ${maxProducts} products: ${fact.name} cannot be added`)
  }

  const product = applyProductEvent(known, fact)
  const ruling = batch.accept(
    { ...fact, at: batch.getTimestamp(fact) },
    { product: toPublicProduct(fact.name, product) },
  )
  if (known === null) batch.productCount++
  batch.setProduct(fact.name, product)
  if (fact.perCustomer !== undefined) batch.purchaseLimits.setLimit(fact.name, fact.perCustomer)

  return ruling
}
