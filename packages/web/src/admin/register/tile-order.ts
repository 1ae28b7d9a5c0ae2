import type { Product } from '@bazaar/contract'
import { useLayoutEffect, useState } from 'preact/hooks'
import { areProductsLoaded, products } from '../state/product-state.ts'
import { getAvailableUnits } from './available-stock.ts'
import { endedSaleCount } from './cart.ts'

const findSoldOutNames = (): ReadonlySet<string> =>
  new Set([...products.value.keys()].filter(name => getAvailableUnits(name) === 0))

/**
 * Puts last what was sold out when the Register opened or its latest sale ended. A stock change alone moves no tile,
 * even while the cart is empty, because the cashier may be reaching for the first item.
 */
export function useSoldOutLast(matches: readonly Product[]): readonly Product[] {
  const [soldOutNames, setSoldOutNames] = useState(findSoldOutNames)
  useLayoutEffect(() => setSoldOutNames(findSoldOutNames()), [areProductsLoaded.value, endedSaleCount.value])

  const isLast = ({ name }: Product) => soldOutNames.has(name)
  return [...matches.filter(product => !isLast(product)), ...matches.filter(isLast)]
}
