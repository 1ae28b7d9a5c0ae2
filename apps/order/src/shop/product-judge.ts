import { BazaarError, type Command, type Fact, listedProductsMax, type ProductFact } from '@bazaar/contract'
import type { Batch, Ruling } from './batch.ts'
import { tooFewToTake } from './refusals.ts'
import { productOf, withFact } from './stock-table.ts'

type ProductCommand = Extract<Command, { type: 'product' | 'put' | 'withdraw' | 'stock' | 'restock' }>

export function judgeProduct(batch: Batch, command: ProductCommand): Ruling {
  const name = batch.nameOf(command.name)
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
      const product = batch.onSale(name)
      const fact = { type: 'withdrawn' as const, name, at: batch.now, key: command.key }
      const ruling = batch.accept(fact, { gone: productOf(name, product) })
      batch.setProduct(name, { ...product, isOffSale: true })

      return ruling
    }
    default: {
      const { type, quantity, key } = command
      const known = batch.onSale(name)
      if (type === 'restock' && known.quantity > 0) return batch.confirmProduct(name)

      const { counted, reason } = type === 'stock' ? command : {}
      const product = { ...known, quantity: known.quantity + quantity }
      if (product.quantity < 0) throw tooFewToTake(name, -quantity, known)

      const fact: Fact = { type: 'stock', name, quantity, counted, reason, at: undefined, key }
      fact.at = batch.timeOf(fact)
      const ruling = batch.accept(fact, { product: productOf(name, product) })
      batch.setProduct(name, product)

      return ruling
    }
  }
}

function set(batch: Batch, fact: ProductFact): Ruling {
  const known = batch.product(fact.name)
  if (known === null && batch.productCount >= listedProductsMax) {
    throw new BazaarError('INVALID', `a shop has at most ${listedProductsMax} products: ${fact.name} cannot be added`)
  }

  const product = withFact(known, fact)
  const ruling = batch.accept({ ...fact, at: batch.timeOf(fact) }, { product: productOf(fact.name, product) })
  if (known === null) batch.productCount++
  batch.setProduct(fact.name, product)
  if (fact.perCustomer !== undefined) batch.customers.setLimit(fact.name, fact.perCustomer)

  return ruling
}
