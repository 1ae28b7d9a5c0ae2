import type { Product } from '@bazaar/contract'
import { normalizeForSearch } from '@bazaar/contract/product-name'
import { useMemo } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { products } from '../shop-state.ts'
import { RowLink } from '../ui/split-view.tsx'

type Named = Pick<Product, 'name' | 'title'>

export const getSearchText = ({ name, title = '' }: Named): string => `${title} ${name}`

/** A cache of texts without accents and capitals, because every keystroke searches thousands of texts. */
const known = new Map<string, string>()

/** Returns a function that tests whether a text contains all the search words, in any order. */
export function createSearchMatcher(sought: string): (text: string) => boolean {
  const words = normalizeForSearch(sought).match(/[\p{L}\p{N}]+/gu) ?? []
  return text => {
    const index = known.get(text) ?? normalizeForSearch(text)
    known.set(text, index)
    return words.every(word => index.includes(word))
  }
}

export function findProductByCode(code: string): string | undefined {
  if (products.peek().has(code)) return code
  const sought = normalizeForSearch(code)
  return [...products.peek().values()].find(
    ({ name, sku = name }) => normalizeForSearch(sku) === sought || normalizeForSearch(name) === sought,
  )?.name
}

const sizes = ['XXS', 'XS', 'S', 'M', 'L', 'XL', 'XXL', '2XL', 'XXXL', '3XL', '4XL', '5XL']

/** Splits the clothing size off a title: `Fox shirt, green, M` gives `['Fox shirt, green', 'M']`. The size may be ''. */
function sizeOf({ name, title = name }: Named): readonly [what: string, size: string] {
  const [, what = title, size = ''] = /^(.*\S)(?:,| -| \/|:) ?([\dX]{0,3}[SML])$/i.exec(title) ?? []
  return sizes.includes(size.toUpperCase()) ? [what, size] : [title, '']
}

const titles = new Intl.Collator('en', { numeric: true })

/** Product names, sorted by title and then by clothing size (S, M, L) */
function inOrder(products: Iterable<Named>): string[] {
  const keyed = Array.from(products, product => {
    const [what, size] = sizeOf(product)
    return { name: product.name, what, size: sizes.indexOf(size.toUpperCase()) }
  })

  return keyed
    .sort((one, other) => titles.compare(one.what, other.what) || one.size - other.size)
    .map(({ name }) => name)
}

export function useProductSearch<Item extends Named>(all: ReadonlyMap<string, Item>, sought: string): readonly Item[] {
  const sorted = useMemo(() => inOrder(all.values()), [Array.from(all.values(), getSearchText).join('\n')])
  const isSought = createSearchMatcher(sought)
  const names = useMemo(
    () => sorted.filter(name => isSought(getSearchText(all.get(name) ?? { name }))),
    [sorted, sought],
  )
  return names.flatMap(name => all.get(name) ?? [])
}

export const productSearchProps = { label: t('Search products'), placeholder: t('Search title or SKU') }

/** The title of a product in a row. The size is in bold, because people look for it. */
export function ProductTitle({ product, isLink }: { product: Named; isLink?: boolean }) {
  const { name } = product
  const [what, size] = sizeOf(product)
  const words = [what, ' ', size !== '' && <b>{size}</b>]
  return (
    <>
      {isLink ? <RowLink itemId={name}>{words}</RowLink> : words} {product.title !== undefined && <small>{name}</small>}
    </>
  )
}
