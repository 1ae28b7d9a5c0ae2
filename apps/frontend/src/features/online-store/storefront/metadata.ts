/** What search engines and link previews read: Open Graph tags (https://ogp.me) and schema.org data. */

import type { BrandImage, StorefrontPageData } from '@bazaar/contract'
import { truncate } from '@bazaar/contract'
import { getPriceRange } from '@bazaar/contract/store/price-range'
import { flattenRichText } from './markdown.ts'
import { escapeMarkup, toEmbeddedJson } from './markup.ts'
import { toStructuredData } from './structured-data.ts'

/** Search results and link previews show about this many characters of a description. */
const maxSummaryLength = 200

const indexedKinds = new Set(['home', 'category', 'product', 'policy'])

export function renderMetadata(data: StorefrontPageData, title: string, shopUrl: string): string[] {
  const { store, content, link } = data
  if (!indexedKinds.has(content.kind)) return ['<meta name="robots" content="noindex">']

  const product = content.kind === 'product' ? content : null
  const url = shopUrl + link
  const description = truncate(getDescription(data).replace(/\s+/g, ' ').trim(), maxSummaryLength)
  const image = findPreviewImage(data)

  const properties = {
    'og:title': product?.title ?? title,
    'og:description': description,
    'og:url': url,
    'og:type': product ? 'product' : 'website',
    'og:site_name': store.name,
    'og:image': image && shopUrl + image.url,
    'og:image:width': image?.width,
    'og:image:height': image?.height,
    'product:price:amount': product && String(getPriceRange(product.variants).price),
    'product:price:currency': product && store.currency,
  }

  const tags = [`<link rel="canonical" href="${escapeMarkup(url)}">`]
  if (description !== '') tags.push(`<meta name="description" content="${escapeMarkup(description)}">`)
  for (const [name, value] of Object.entries(properties)) {
    if (value) tags.push(`<meta property="${name}" content="${escapeMarkup(String(value))}">`)
  }

  if (image) tags.push('<meta name="twitter:card" content="summary_large_image">')
  if (product)
    tags.push(`<script type="application/ld+json">${toEmbeddedJson(toStructuredData(product, data, shopUrl))}</script>`)

  return tags
}

function getDescription({ store, content }: StorefrontPageData): string {
  if (content.kind === 'policy') return flattenRichText(content.text)
  return (content.kind === 'product' && flattenRichText(content.description)) || store.text
}

function findPreviewImage({ store, content }: StorefrontPageData): BrandImage | null {
  if (content.kind === 'product') return content.images[0] ?? content.variantImages[0] ?? store.logo

  const tileImage = 'tiles' in content ? content.tiles.find(({ image }) => image !== null)?.image : null
  return (content.kind === 'category' ? tileImage : null) ?? store.header ?? tileImage ?? store.logo
}
