import { anyOf, normalizeHeader } from './export-formats.ts'

/** The keys of custom fields: WooCommerce's `Meta: size`, Shopify's `custom.size`, and Odoo's `x_size`. */
const keyPattern = /(?:^|[([])\s*(?:m[eé]ta\s*[:)\]]|custom\.\w|x_\w)/i

const labelPattern = new RegExp(
  anyOf(`metafield metafeld metachamp champmeta metacampo metaveld custom(?:field|attribute) zusatzfeld freitextfeld
    benutzerdefiniertesfeld champpersonnalise campopersonaliz aangepastveld`),
)

/**
 * Whether a column is a field that the seller added to another platform. Its name can mean anything:
 * `Quantity (product.metafields.custom.pack)` says what a pack holds, and not how many are in stock.
 */
export function isCustomFieldHeading(heading: string): boolean {
  return keyPattern.test(heading) || labelPattern.test(normalizeHeader(heading))
}
