/** What search engines and link previews read: https://ogp.me and https://schema.org/Product. */

import type { BrandImage, ProductContent, StorefrontPageData } from '@bazaar/contract'
import { truncate } from '@bazaar/contract'
import { flattenRichText } from './markdown.ts'
import { escapeMarkup, toEmbeddedJson } from './markup.ts'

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
    'product:price:amount': product && String(Math.min(...product.variants.map(({ price }) => price))),
    'product:price:currency': product && store.currency,
  }

  const tags = [`<link rel="canonical" href="${escapeMarkup(url)}">`]
  if (description !== '') tags.push(`<meta name="description" content="${escapeMarkup(description)}">`)
  for (const [name, value] of Object.entries(properties)) {
    if (value) tags.push(`<meta property="${name}" content="${escapeMarkup(String(value))}">`)
  }

  if (image) tags.push('<meta name="twitter:card" content="summary_large_image">')
  if (product)
    tags.push(`<script type="application/ld+json">${toEmbeddedJson(toSchema(product, data, shopUrl))}</script>`)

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

function toSchema(product: ProductContent, { store }: StorefrontPageData, shopUrl: string): object {
  const url = shopUrl + product.link
  const launchTimes = [product.opens, store.state === 'soon' ? store.opens : null].filter(time => time !== null)

  const offers = product.variants.map(({ name, values, price, available, inCarts }) => {
    const query = new URLSearchParams(values.map((value, index): [string, string] => [`option${index + 1}`, value]))
    return {
      '@type': 'Offer',
      sku: name,
      name: values.join(' / ') || undefined,
      url: query.size === 0 ? url : `${url}?${query}`,
      price,
      priceCurrency: store.currency,
      availability: `https://schema.org/${available + inCarts > 0 ? 'InStock' : 'OutOfStock'}`,
      availabilityStarts: launchTimes.toSorted().at(-1),
    }
  })

  return {
    '@context': 'https://schema.org',
    '@type': 'Product',
    name: product.title,
    description: flattenRichText(product.description) || undefined,
    url,
    image: product.images.map(image => shopUrl + image.url),
    category: product.category?.title,
    sku: offers.length === 1 ? offers[0]?.sku : undefined,
    offers,
  }
}
