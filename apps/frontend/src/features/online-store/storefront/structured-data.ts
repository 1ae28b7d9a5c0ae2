/** Describes a product for search engines: https://schema.org/Product and https://schema.org/ProductGroup. */

import type { ProductContent, StorefrontPageData } from '@bazaar/contract'
import { formatVariantTitle } from '@bazaar/contract/store/listing-rules'
import { flattenRichText } from './markdown.ts'

/** The schema.org properties that search engines tell variants apart by, for an option's name in lowercase. */
const propertiesByOption = new Map([
  ['color', 'color'],
  ['colour', 'color'],
  ['farbe', 'color'],
  ['size', 'size'],
  ['größe', 'size'],
  ['material', 'material'],
  ['pattern', 'pattern'],
  ['muster', 'pattern'],
])

export function toStructuredData(product: ProductContent, { store }: StorefrontPageData, shopUrl: string): object {
  const url = shopUrl + product.link
  const launchTimes = [product.opens, store.state === 'soon' ? store.opens : null].filter(time => time !== null)
  const properties = product.options.map(({ name }) => propertiesByOption.get(name.toLowerCase()))
  const images = [...product.images, ...product.variantImages]

  const variants = product.variants.map(({ name, values, image, price, available, inCarts }) => {
    const query = new URLSearchParams(values.map((value, index): [string, string] => [`option${index + 1}`, value]))
    const cover = images.find(({ id }) => id === image) ?? product.images[0]

    return {
      '@type': 'Product',
      name: formatVariantTitle(product.title, values),
      // Google rejects a SKU with whitespace.
      sku: name.replaceAll(/\s+/g, '-'),
      image: cover && shopUrl + cover.url,
      ...Object.fromEntries(properties.flatMap((property, index) => (property ? [[property, values[index]]] : []))),
      offers: {
        '@type': 'Offer',
        url: query.size === 0 ? url : `${url}?${query}`,
        price,
        priceCurrency: store.currency,
        availability: `https://schema.org/${available + inCarts > 0 ? 'InStock' : 'OutOfStock'}`,
        availabilityStarts: launchTimes.toSorted().at(-1),
      },
    }
  })

  const group = {
    '@type': 'ProductGroup',
    productGroupID: product.id,
    variesBy: properties.flatMap(property => (property ? `https://schema.org/${property}` : [])),
    hasVariant: variants,
  }

  return {
    '@context': 'https://schema.org',
    ...(variants.length === 1 ? variants[0] : group),
    name: product.title,
    description: flattenRichText(product.description) || undefined,
    url,
    image: (product.images.length > 0 ? product.images : images).map(image => shopUrl + image.url),
    category: product.category?.title,
  }
}
