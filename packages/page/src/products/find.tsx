import type { Product } from '@bazaar/contract'
import { folded } from '@bazaar/contract/product-name'
import { useMemo } from 'preact/hooks'
import { products } from '../live.ts'
import { say } from '../say.ts'
import { Opener } from '../ui/work.tsx'

type Named = Pick<Product, 'name' | 'title'>

export const textOf = ({ name, title = '' }: Named): string => `${title} ${name}`

/** A cache of texts without accents and capitals, because every keystroke searches thousands of texts. */
const known = new Map<string, string>()

/** Returns a function that tests whether a text contains all the search words, in any order. */
export function finder(sought: string): (text: string) => boolean {
  const words = folded(sought).match(/[\p{L}\p{N}]+/gu) ?? []
  return text => {
    const index = known.get(text) ?? folded(text)
    known.set(text, index)
    return words.every(word => index.includes(word))
  }
}

export function productWithCode(code: string): string | undefined {
  if (products.peek().has(code)) return code
  const sought = folded(code)
  return [...products.peek().values()].find(({ name, sku = name }) => folded(sku) === sought || folded(name) === sought)
    ?.name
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

export function useFound<Item extends Named>(all: ReadonlyMap<string, Item>, sought: string): readonly Item[] {
  const sorted = useMemo(() => inOrder(all.values()), [Array.from(all.values(), textOf).join('\n')])
  const isSought = finder(sought)
  const names = useMemo(() => sorted.filter(name => isSought(textOf(all.get(name) ?? { name }))), [sorted, sought])
  return names.flatMap(name => all.get(name) ?? [])
}

export const searchWords = { label: say('Search products'), placeholder: say('Search title or SKU') }

/** The title of a product in a row. The size is in bold, because people look for it. */
export function Titled({ product, isLink }: { product: Named; isLink?: boolean }) {
  const { name } = product
  const [what, size] = sizeOf(product)
  const words = [what, ' ', size !== '' && <b>{size}</b>]
  return (
    <>
      {isLink ? <Opener at={name}>{words}</Opener> : words} {product.title !== undefined && <small>{name}</small>}
    </>
  )
}
