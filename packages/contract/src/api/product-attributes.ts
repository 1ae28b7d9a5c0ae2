/**
 * A product's attributes are the optional fields that a client can set, and that the shop stores as they are. The log
 * entry, the catalog, the responses, and the check for a retry all get them from this table.
 *
 * To add one:
 * 1. Add it to `Product` and to `productUpdateFields` in `product.ts`, and to the table below.
 * 2. Run `npm run typecheck`, and add it wherever the type checker asks for it. Only a public one needs that.
 * 3. Older releases would ignore it, so add a log format, as `log/log-formats.ts` describes. In `log/log-entry.ts`,
 *    make `getMinFormatVersion` return that format for entries with the attribute. No check reminds you of this step.
 * 4. Give it two examples in `test/api/product-attributes.test.ts`, and run `npm run update-routes`.
 *
 * To show it, start in `packages/web/src/admin/products/editor/product-form.ts` for the editor, in
 * `packages/products/src/model/types.ts` for product files, and in `#toVariant` in `listings.ts` for the storefront.
 */
import type { Product, ProductRequest } from './product.ts'

export type AttributeName = Exclude<keyof ProductRequest, 'price' | 'quantity'>

/** Who may read each attribute. */
const audiences = {
  title: 'public',
  perCustomer: 'public',
  sku: 'staff',
} as const satisfies Record<AttributeName, 'public' | 'staff'>

export type PublicAttributeName = {
  [Name in AttributeName]: (typeof audiences)[Name] extends 'public' ? Name : never
}[AttributeName]

export type ProductAttributes = Pick<Product, AttributeName>
export type PublicAttributes = Pick<Product, PublicAttributeName>

/** An omitted attribute keeps its value, and null removes it. */
export type AttributeChanges = Pick<ProductRequest, AttributeName>

/** For a type that must have a member for every public attribute. `Unset` stands for one without a value. */
export type EveryPublicAttribute<Unset> = { [Name in PublicAttributeName]: NonNullable<Product[Name]> | Unset }

export const attributeNames = Object.keys(audiences) as AttributeName[]
export const publicAttributeNames = attributeNames.filter(name => audiences[name] === 'public') as PublicAttributeName[]

/** Copies the named attributes that have a value to `target`, and returns it. */
export function copyAttributes<Target extends ProductAttributes, Name extends AttributeName>(
  target: Target,
  source: { readonly [Key in Name]?: Product[Key] | null | undefined },
  names: readonly Name[],
): Target {
  const attributes: ProductAttributes = target
  for (const name of names) {
    const value = source[name]
    if (value !== null && value !== undefined) attributes[name] = value
  }

  return target
}
