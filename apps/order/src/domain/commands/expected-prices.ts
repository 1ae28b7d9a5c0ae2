import { isSameAmount, type OrderLine } from '@bazaar/contract'
import { priceChangedError } from '../state/errors.ts'

/** Throws PRICE_CHANGED if the client expects another price for any line. Both lists are in the same order. */
export function assertExpectedPrices(
  lines: readonly Pick<OrderLine, 'name' | 'price'>[],
  expectedPrices: readonly (number | undefined)[],
  orderNumber?: number,
): void {
  const repricedLines = lines.filter(({ price }, index) => {
    const expectedPrice = expectedPrices[index]
    return expectedPrice !== undefined && !isSameAmount(expectedPrice, price)
  })
  if (repricedLines.length > 0) throw priceChangedError(repricedLines, orderNumber)
}
