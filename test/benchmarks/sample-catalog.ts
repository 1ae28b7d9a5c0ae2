import type { BulkListingResult } from '@bazaar/contract'
import { maxListingsPerRequest } from '@bazaar/contract/store/listing-rules'
import type { BenchmarkShop } from './benchmark-shop.ts'

const categories = ['Records', 'Shirts', 'Posters', 'Books', 'Bags', 'Accessories']
const sizes = ['S', 'M', 'L', 'XL']
const imagesPerProduct = 4

/** One product in this many comes in several sizes. */
const sizedProductInterval = 10

export const describeSampleProduct = (number: number): string =>
  [
    `Edition ${number} was made for the **Night Trains** tour, in a small workshop and in one run. Every copy is checked and packed by hand, and comes with a numbered card.`,
    'Colors can differ a little from the photos. If something arrives damaged, write to us and we will replace it.',
    '- Made in Leipzig\n- Recycled packaging\n- Ships within two business days',
    'Read [how it was made](https://example.org/workshop), from the first sketch to the finished product.',
  ].join('\n\n')

/** Adds the products from `first` to `last`, whose pages are `/p/edition-NUMBER`. They take turns with the images. */
export async function addSampleProducts(
  { put }: BenchmarkShop,
  [first, last]: readonly [number, number],
  imageIds: readonly string[],
  terms: { readonly opens?: string } = {},
): Promise<void> {
  for (let start = first; start <= last; start += maxListingsPerRequest) {
    const length = Math.min(maxListingsPerRequest, last - start + 1)
    const listings = Array.from({ length }, (_, index) => ({ ...createListing(start + index, imageIds), ...terms }))
    const products = listings.flatMap(({ title, variants }) =>
      variants.map(({ name, values }) => ({ name, title: [title, ...values].join(' - '), price: 24, quantity: 50 })),
    )

    await put('/products', products)
    const results = (await put('/listings', { listings })) as BulkListingResult[]

    const failure = results.find(({ error }) => error !== undefined)
    if (failure !== undefined) throw new Error(`a listing was rejected: ${JSON.stringify(failure)}`)
  }
}

function createListing(number: number, imageIds: readonly string[]) {
  const hasSizes = number % sizedProductInterval === 1
  const sizedVariants = sizes.map(size => ({ name: `ED-${number}-${size}`, values: [size] }))

  return {
    id: `edition-${number}`,
    title: `Night Trains tour edition no. ${number}`,
    description: describeSampleProduct(number),
    category: categories[number % categories.length],
    options: hasSizes ? [{ name: 'Size', values: sizes }] : [],
    variants: hasSizes ? sizedVariants : [{ name: `ED-${number}`, values: [] }],
    images: Array.from({ length: imagesPerProduct }, (_, index) => imageIds[(number + index) % imageIds.length]),
  }
}
