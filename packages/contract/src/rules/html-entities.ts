import { decodeHTMLStrict } from 'entities/decode'
import { normalizeProductName } from './product-name.ts'

const entityPattern = /&#?\w+;/g

/**
 * Turns `Tom &amp; Kate&#39;s Caf&eacute;` into `Tom & Kate's Café`. Etsy and other platforms export their text as
 * HTML. An entity needs its semicolon, so a URL such as `?size=2&copy=1` stays as it is.
 */
export function decodeHtmlEntities(text: string): string {
  if (!text.includes('&')) return text

  return text.replace(entityPattern, entity => {
    // Some exports write an emoji as its two UTF-16 halves, `&#55357;&#56832;`, which HTML doesn't allow.
    const code = Number(entity.slice(1, -1).replace('#', '0'))
    const isSurrogate = entity.startsWith('&#') && code >= 0xd800 && code <= 0xdfff
    return isSurrogate ? String.fromCharCode(code) : decodeHTMLStrict(entity)
  })
}

export const hasHtmlEntities = (text: string): boolean => decodeHtmlEntities(text) !== text

/** Escapes HTML entities for export (`&amp;` becomes `&amp;amp;`), because imports decode them. */
export function escapeHtmlEntities(text: string): string {
  return text.replace(entityPattern, entity => (hasHtmlEntities(entity) ? `&amp;${entity.slice(1)}` : entity))
}

/** Returns the name that today's import gives a product whose stored name is still encoded. */
export const decodeProductName = (name: string): string => normalizeProductName(decodeHtmlEntities(name))

/**
 * Returns a function that gives a still-encoded name as this file has it. A file that encodes an ampersand twice, as in
 * `A &amp;amp; Caf&eacute;`, keeps one `&amp;` in its name, which decoding the shop's name again would remove.
 */
export function createNameDecoder(fileProducts: readonly { name: string }[]): (name: string) => string {
  const encodedNames = fileProducts.map(({ name }) => name).filter(hasHtmlEntities)
  const fileNames = new Map(encodedNames.map(name => [decodeProductName(name), name]))

  return name => fileNames.get(decodeProductName(name)) ?? decodeProductName(name)
}

/**
 * Indexes the shop's still-encoded products by their decoded names and SKUs. An old import may have left entities
 * encoded, so the file's `AC/DC` may be the shop's `AC&#x2F;DC`, and adding it would put its stock on sale twice. A
 * product that the file names exactly is left out, because it belongs to that row.
 */
export function indexByDecodedName<Product extends { name: string; sku?: string | undefined }>(
  shopProducts: Iterable<Product>,
  fileProducts: readonly { name: string }[],
): Map<string, Product> {
  const fileNames = new Set(fileProducts.map(({ name }) => name))
  const decodeName = createNameDecoder(fileProducts)
  const index = new Map<string, Product>()
  for (const product of shopProducts) {
    const { name, sku = name } = product
    if (fileNames.has(name) || fileNames.has(sku)) continue

    for (const text of [name, sku]) {
      if (hasHtmlEntities(text)) index.set(decodeName(text), product)
    }
  }

  return index
}
