import { normalizeProductName } from './product-name.ts'

const namedEntities: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: ' ' }
const entityPattern = /&(?:(amp|lt|gt|quot|apos|nbsp)|#(\d+)|#[xX]([\da-fA-F]+));/g
const maxCodePoint = 0x10ffff

/** Turns `Tom &amp; Kate&#39;s` into `Tom & Kate's`. Etsy and other platforms export their text as HTML. */
export function decodeHtmlEntities(text: string): string {
  return text.replace(entityPattern, (entity, name, decimal, hex) => {
    if (name !== undefined) return namedEntities[name] ?? entity

    const code = decimal === undefined ? Number.parseInt(hex, 16) : Number(decimal)
    if (code > maxCodePoint) return entity

    // Older systems write `&#146;` for an apostrophe. HTML reads these numbers as windows-1252, not as control codes.
    const isWindowsCode = code >= 0x80 && code <= 0x9f
    return isWindowsCode ? new TextDecoder('windows-1252').decode(Uint8Array.of(code)) : String.fromCodePoint(code)
  })
}

/** Escapes HTML entities for export (`&amp;` becomes `&amp;amp;`), because imports decode them. */
export function escapeHtmlEntities(text: string): string {
  return text.replace(entityPattern, entity => `&amp;${entity.slice(1)}`)
}

/**
 * Releases before 1.10 left some entities encoded, so the file's `AC/DC` may be the shop's `AC&#x2F;DC`. Adding it as a
 * new product would put its stock on sale twice.
 */
export function indexByDecodedName<Product extends { name: string; sku?: string | undefined }>(
  shopProducts: Iterable<Product>,
  fileProducts: readonly { name: string }[],
): Map<string, Product> {
  const fileNames = new Set(fileProducts.map(({ name }) => name))
  const encoded = [...shopProducts].filter(({ name, sku = name }) => sku.includes('&#') && !fileNames.has(sku))
  return new Map(
    encoded.map(product => [normalizeProductName(decodeHtmlEntities(product.sku ?? product.name)), product]),
  )
}
