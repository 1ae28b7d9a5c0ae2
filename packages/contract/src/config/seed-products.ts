import Type, { type Static } from 'typebox'
import { Name, Quantity, RawPrice, strictObject } from '../api/fields.ts'
import { maxQuantity } from '../api/limits.ts'

/** A product in the file given to `bazaar up --products`. Without `quantity`, it gets the default stock. */
export const SeedProduct = strictObject({
  name: Name,
  price: RawPrice,
  quantity: Type.Optional(Type.Integer({ minimum: 0, maximum: maxQuantity })),
  title: Type.Optional(Name),
  sku: Type.Optional(Name),
  perCustomer: Type.Optional(Quantity),
  /** Set if a new product would be a draft. The row then applies only to a product that the shop already has. */
  isUpdateOnly: Type.Optional(Type.Literal(true)),
})

export type SeedProduct = Static<typeof SeedProduct>

/** What changed when a shop was started with `up --products`. The field names are fixed by the wire format. */
export interface SeedChanges {
  added: string[]
  repriced: { name: string; from: number; to: number }[]
  /** Products whose price was changed in the shop. They keep that `price`, although the file says `listed`. */
  overruled: { name: string; price: number; listed: number }[]
  /** Products that were removed from the owner's product file. The shop still sells them. */
  unlisted: string[]
  /** New products that were rejected because the shop already has `maxProducts`. Omitted if there are none. */
  refused?: string[]
}
