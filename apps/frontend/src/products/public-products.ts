import { setImmediate } from 'node:timers/promises'
import { BazaarError, maxProductsPerPage, type Product, type ProductPageOptions } from '@bazaar/contract'
import type { ProductCache } from './cache.ts'
import type { Drafts } from './drafts.ts'
import type { ProductPage } from './product-lists.ts'

/** How each product begins in a catalog's list. It can't occur inside a string, where the quotes would be escaped. */
const productStart = Buffer.from('{"name":"')
const listStart = Buffer.from('{"data":[')
const listEnd = Buffer.from(']}')

/** Filtering this much of a list takes about a millisecond. Orders and lookups get their turn in between. */
const bytesPerTurn = 64 * 1024

/** Reads products for callers without a token. To them, a draft looks exactly like a product that doesn't exist. */
export class PublicProducts {
  readonly #cache: ProductCache
  readonly #drafts: Drafts
  /** For each complete list that is still in use, the same list without the drafts. */
  readonly #lists = new WeakMap<Buffer, { changedAtIndex: number; json: Promise<Buffer> }>()
  /** `ends` maps a draft's SKU to the last draft before the next public product. It holds for one `revision`. */
  #draftRuns = { revision: '', ends: new Map<string, string>() }

  constructor(cache: ProductCache, drafts: Drafts) {
    this.#cache = cache
    this.#drafts = drafts
  }

  /** Like `ProductCache.get`. A draft is always a miss, because a hit would show that it exists. */
  get(name: string): string | undefined {
    return this.#drafts.has(name) ? undefined : this.#cache.get(name)
  }

  /** Like `ProductCache.fetch`. */
  async fetch(name: string): Promise<string | null> {
    const json = await this.#cache.fetch(name)
    if (json === null || this.#drafts.size === 0) return json

    // `name` may be the title.
    return this.#drafts.has(JSON.parse(json).data.name) ? null : json
  }

  async getProduct(name: string): Promise<Product | null> {
    const product = await this.#cache.getProduct(name)
    return product === null || this.#drafts.has(product.name) ? null : product
  }

  async getListJson(): Promise<Buffer> {
    const completeList = await this.#cache.lists.getListJson()
    const { size, changedAtIndex } = this.#drafts
    if (size === 0) return completeList

    const cached = this.#lists.get(completeList)
    if (cached?.changedAtIndex === changedAtIndex) return cached.json

    const json = removeDrafts(completeList, this.#drafts)
    this.#lists.set(completeList, { changedAtIndex, json })
    return json
  }

  /** Drafts are skipped before the page is cut, so that `next` never names one. */
  async fetchPage({ after, limit }: Pick<ProductPageOptions, 'after' | 'limit'>): Promise<ProductPage> {
    const page = await this.#cache.lists.fetchPage({ after, limit })
    if (after !== undefined && this.#drafts.has(after)) {
      throw new BazaarError('INVALID', `after must be the name of a product, got ${JSON.stringify(after)}`)
    }

    const products = page.data.filter(({ name }) => !this.#drafts.has(name))
    let { next } = page
    for (let size = limit; products.length < limit && next !== null;) {
      size = Math.min(2 * size, maxProductsPerPage)
      const following = await this.#fetchPastDrafts(next, size)
      products.push(...following.data.filter(({ name }) => !this.#drafts.has(name)))
      next = following.next
    }

    const data = products.slice(0, limit)
    const hasMore = products.length > limit || next !== null
    return { data, next: hasMore ? (data.at(-1)?.name ?? null) : null }
  }

  /** Returns a page that follows `after`. If `after` is a draft, the drafts right after it may be left out. */
  async #fetchPastDrafts(after: string, limit: number): Promise<ProductPage> {
    const { lists } = this.#cache
    if (!this.#drafts.has(after)) return lists.fetchPage({ after, limit })

    const revision = await this.#drafts.readRevision()
    if (revision !== this.#draftRuns.revision) this.#draftRuns = { revision, ends: new Map() }
    const { ends } = this.#draftRuns

    const run = [after]
    for (let size = limit; ; size = maxProductsPerPage) {
      const last = run.at(-1) as string
      const start = ends.get(last) ?? last
      const page = await lists.fetchPage({ after: start, limit: size })
      const firstPublic = page.data.findIndex(({ name }) => !this.#drafts.has(name))
      run.push(start, ...page.data.slice(0, firstPublic === -1 ? undefined : firstPublic).map(({ name }) => name))
      if (firstPublic === -1 && page.next !== null) continue

      for (const name of run) ends.set(name, run.at(-1) as string)
      return page
    }
  }
}

/** Parses one piece at a time, because a large shop's whole list may not fit in the heap. */
async function removeDrafts(list: Buffer, drafts: Drafts): Promise<Buffer> {
  const result = Buffer.allocUnsafe(list.length)
  let length = listStart.copy(result)

  for (let start = list.indexOf(productStart); start !== -1;) {
    const nextStart = list.indexOf(productStart, start + bytesPerTurn)
    const end = nextStart === -1 ? list.length - listEnd.length : nextStart - 1
    const products: Product[] = JSON.parse(`[${list.toString('utf8', start, end)}]`)
    const kept = products.filter(({ name }) => !drafts.has(name))

    if (kept.length > 0 && length > listStart.length) length += result.write(',', length)
    if (kept.length === products.length) length += list.copy(result, length, start, end)
    else length += result.write(JSON.stringify(kept).slice(1, -1), length)

    start = nextStart
    if (start !== -1) await setImmediate()
  }

  length += listEnd.copy(result, length)
  return result.subarray(0, length)
}
