import { hash } from 'node:crypto'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import type { BuiltPage } from '../../../http/pages.ts'
import { brandImageKinds } from '../images/brand-images.ts'
import { copyBytes } from '../storage/copy-bytes.ts'
import type { StorefrontSources } from './sources.ts'

/** The memory for cached pages in all encodings. That is about 300 product pages. */
const maxCacheBytes = 12 * 1024 * 1024

/** What an entry takes besides its text: its objects, its ETag, and the bookkeeping of three buffers. */
const entryOverheadBytes = 2048

/** How long a page may show an outdated stock count. A flash sale renders each page at most this often. */
const maxStockAgeMs = 1000

/** Higher qualities take many times as long and save only a few percent. */
const brotliQuality = 4

const redirectBodies = { identity: Buffer.alloc(0), br: Buffer.alloc(0), gzip: Buffer.alloc(0) }

export interface RenderedPage {
  readonly status: number
  readonly text: string
  readonly policy: string
  /** Where a redirect leads, relative to the shop's URL. */
  readonly location?: string
}

export interface CachedPage extends BuiltPage, Pick<RenderedPage, 'status' | 'location'> {}

/** What a page was rendered from. */
interface Stamp {
  readonly settings: object
  readonly content: string
  readonly stockVersion: number
  readonly time: number
}

/** Keeps compressed pages until the store changes. Requests that arrive during a render share it. */
export class PageCache {
  readonly #sources: StorefrontSources
  readonly #now: () => number
  readonly #renders = new Map<string, { stamp: Stamp; page: Promise<CachedPage> }>()
  readonly #pages = new LRUCache<string, { stamp: Stamp; page: CachedPage }>({
    maxSize: maxCacheBytes,
    sizeCalculation: ({ page }, key) => measureEntry(key, page),
  })

  constructor(sources: StorefrontSources, now: () => number = () => performance.now()) {
    this.#sources = sources
    this.#now = now
  }

  get sizeBytes(): number {
    return this.#pages.calculatedSize
  }

  get(key: string, render: () => Promise<RenderedPage>): CachedPage | Promise<CachedPage> {
    const stamp = this.#getStamp()
    const cached = this.#pages.get(key)
    if (cached !== undefined && isCurrent(cached.stamp, stamp)) return cached.page

    const running = this.#renders.get(key)
    if (running !== undefined && isCurrent(running.stamp, stamp)) return running.page

    const page = render()
      .then(compressPage)
      .then(compressed => {
        this.#pages.set(key, { stamp, page: compressed })
        return compressed
      })
      .finally(() => {
        if (this.#renders.get(key)?.page === page) this.#renders.delete(key)
      })

    this.#renders.set(key, { stamp, page })
    return page
  }

  #getStamp(): Stamp {
    const { store, listings, brandImages } = this.#sources
    const images = brandImageKinds.map(kind => brandImages.describe(kind)?.url).join(' ')
    const content = `${listings.contentVersion} ${store.state} ${store.isTest} ${images}`

    return { settings: store.settings, content, stockVersion: listings.version, time: this.#now() }
  }
}

function measureEntry(key: string, { bodies, policy, location = '' }: CachedPage): number {
  const textBytes = 2 * (key.length + policy.length + location.length)
  return entryOverheadBytes + textBytes + bodies.identity.length + bodies.gzip.length + bodies.br.length
}

function isCurrent(rendered: Stamp, current: Stamp): boolean {
  if (rendered.settings !== current.settings || rendered.content !== current.content) return false
  return rendered.stockVersion === current.stockVersion || current.time - rendered.time < maxStockAgeMs
}

function compressPage({ text, ...page }: RenderedPage): CachedPage {
  // Even for no text, a compressor takes native memory that only a later garbage collection frees.
  if (page.location !== undefined) return { ...page, etag: '', bodies: redirectBodies }

  const identity = Buffer.from(text)
  const br = brotliCompressSync(identity, { params: { [constants.BROTLI_PARAM_QUALITY]: brotliQuality } })

  const bodies = { identity: copyBytes(identity), br: copyBytes(br), gzip: copyBytes(gzipSync(identity)) }

  return { ...page, etag: `"${hash('sha256', identity, 'base64url')}"`, bodies }
}
