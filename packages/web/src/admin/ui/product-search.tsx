import type { Product } from '@bazaar/contract'
import { useMemo } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { createSearchMatcher } from './search-matcher.ts'
import { getDisplayedSku } from './sku.ts'

type NamedProduct = Pick<Product, 'name' | 'title' | 'sku'>

const getSearchText = ({ name, title = '', sku = '' }: NamedProduct): string => `${title} ${name} ${sku}`

const clothingSizes = ['XXS', 'XS', 'S', 'M', 'L', 'XL', 'XXL', '2XL', 'XXXL', '3XL', '4XL', '5XL']

/** Splits a clothing size, if any, off a title: `Fox shirt, green, M` gives `Fox shirt, green` and `M`. */
function splitSize({ name, title = name }: NamedProduct): readonly [baseTitle: string, size: string] {
  const [, baseTitle = title, size = ''] = /^(.*\S)(?:,| -| \/|:) ?([\dX]{0,3}[SML])$/i.exec(title) ?? []
  return clothingSizes.includes(size.toUpperCase()) ? [baseTitle, size] : [title, '']
}

const titleCollator = new Intl.Collator('en', { numeric: true })

/** Returns the products' names, sorted by title and then by clothing size (S, M, L). */
function sortNamesByTitle(products: Iterable<NamedProduct>): string[] {
  const sortKeys = Array.from(products, product => {
    const [baseTitle, size] = splitSize(product)
    return { name: product.name, baseTitle, sizeRank: clothingSizes.indexOf(size.toUpperCase()) }
  })

  return sortKeys
    .sort((a, b) => titleCollator.compare(a.baseTitle, b.baseTitle) || a.sizeRank - b.sizeRank)
    .map(({ name }) => name)
}

export function useProductSearch<Item extends NamedProduct>(
  productsByName: ReadonlyMap<string, Item>,
  query: string,
): readonly Item[] {
  // Sorting is slow, so it's repeated only when a name or title changes, not on every stock change.
  const titlesKey = Array.from(productsByName.values(), getSearchText).join('\n')
  const sortedNames = useMemo(() => sortNamesByTitle(productsByName.values()), [titlesKey])

  const matchesQuery = createSearchMatcher(query)
  const matchingNames = useMemo(
    () => sortedNames.filter(name => matchesQuery(getSearchText(productsByName.get(name) ?? { name }))),
    [sortedNames, query],
  )
  return matchingNames.flatMap(name => productsByName.get(name) ?? [])
}

export const productSearchProps = { label: t('Search products'), placeholder: t('Search title or SKU') }

/** A product's title in a table row. The size is bold, because that's what people scan for. */
export function ProductTitle({ product }: { product: NamedProduct }) {
  const sku = getDisplayedSku(product)
  const [baseTitle, size] = splitSize(product)
  const label = [baseTitle, ' ', size !== '' && <b>{size}</b>]
  return (
    <>
      {label} {sku !== '' && <small>{sku}</small>}
    </>
  )
}
