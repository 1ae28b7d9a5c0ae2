/** The schemas that orders and products share. */

import Type, { type TObjectOptions, type TProperties } from 'typebox'
import { maxNameLength, maxPrice, maxQuantity, namePattern } from './limits.ts'

export const strictObject = <Properties extends TProperties>(properties: Properties, options?: TObjectOptions) =>
  Type.Object(properties, { ...options, additionalProperties: false })

export const Name = Type.String({
  pattern: namePattern,
  examples: ['Tux'],
  expected: `1–${maxNameLength} characters without control characters`,
})

export const Quantity = Type.Integer({ minimum: 1, maximum: maxQuantity })

/** A price in the shop's currency, such as 25.99. The frontend checks the currency's decimals. */
export const Price = Type.Number({ minimum: 0, maximum: maxPrice, examples: [25.99], isAmount: true })

/** A price that is compared with a stored one. It isn't snapped, since the stored one may have the same error. */
export const RawPrice = Type.Number({ minimum: 0, maximum: maxPrice, examples: [25.99] })
