import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { BazaarError } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { LRUCache } from 'lru-cache'
import { routeOptions } from './route-options.ts'

const pageMaxAgeSeconds = 60
const etagLength = 22

/** How many variants of the storefront's HTML are cached. There's one for each language and each of the shop's URLs. */
const maxCachedVariants = 20

const htmlAcceptPattern = /text\/html|text\/\*|\*\/\*/

/** The frontend's build output. Tests run this file from `src/http`, and the shop runs the bundle from `dist`. */
export const frontendDistDirectory = import.meta.dirname.replace(/[\\/](?:src|dist)(?:[\\/]http)?$/, '/dist')
const publicDirectory = join(frontendDistDirectory, 'public')

/** The pages that `bin/build-pages.js` builds. `page` is the admin. */
type PageName = 'page' | 'class' | 'store' | 'api-docs'
type Encoding = 'br' | 'gzip' | 'identity'

export interface BuiltPage {
  readonly etag: string
  /** The Content-Security-Policy, which lists the hashes of the page's inline script and styles. */
  readonly policy: string
  readonly bodies: Readonly<Record<Encoding, Buffer>>
}

/** A page in each of its languages, by language code. */
type Translations = ReadonlyMap<string, BuiltPage>

/** Serves a built page in the visitor's language. `renderHead` returns HTML that replaces the storefront's title. */
export function servePage(
  app: Service,
  url: string,
  getPageName: () => PageName | Promise<PageName>,
  renderHead?: (request: FastifyRequest) => string,
): void {
  const translationsByName = new Map<PageName, Translations>()
  const variants = new LRUCache<string, BuiltPage>({ max: maxCachedVariants })

  app.get(url, routeOptions({ requires: 'nothing' }), async (request, reply) => {
    const { accept = '*/*', 'accept-language': acceptLanguage = '' } = request.headers
    if (!htmlAcceptPattern.test(accept)) throw new BazaarError('ROUTE_NOT_FOUND', `no route for GET ${url}`)

    const name = await getPageName()
    const translations = translationsByName.get(name) ?? readTranslations(name)
    translationsByName.set(name, translations)

    // A language that the visitor picked from the menu arrives as `?lang=de` and takes precedence.
    const { lang = '' } = request.query as { lang?: unknown }
    let page = pickTranslation(translations, `${lang},${acceptLanguage}`)
    if (name === 'store' && renderHead !== undefined) page = withHead(page, renderHead(request), variants)

    // Only the admin gets this header, because it causes a browser warning if the page is served over plain HTTP.
    if (name === 'page') reply.header('cross-origin-opener-policy', 'same-origin')
    return sendPage(request, reply, page)
  })
}

export function readPage(name: PageName, language: string): BuiltPage {
  const read = (extension: string) => readFileSync(join(publicDirectory, `${name}.${language}.${extension}`))
  const { etag, policy } = JSON.parse(read('json').toString())
  return { etag, policy, bodies: { br: read('html.br'), gzip: read('html.gz'), identity: read('html') } }
}

/** Finds a page's languages by its metadata files, such as `page.de.json`, and reads the page in each. */
function readTranslations(name: PageName): Translations {
  const translations = new Map<string, BuiltPage>()
  for (const file of readdirSync(publicDirectory)) {
    const [pageName, language = '', extension] = file.split('.')
    if (pageName === name && extension === 'json') translations.set(language, readPage(name, language))
  }

  return translations
}

/** Picks the first available language in a list like `de-AT, de;q=0.9, en;q=0.8`, and falls back to English. */
function pickTranslation(translations: Translations, preferences: string): BuiltPage {
  for (const preference of preferences.split(',')) {
    const [language = ''] = preference.trim().toLowerCase().split(/[-;]/, 1)
    const page = translations.get(language)
    if (page !== undefined) return page
  }

  return translations.get('en') as BuiltPage
}

/** Returns the page with its title tag replaced by `head`. The result is cached, so it's only compressed once. */
function withHead(page: BuiltPage, head: string, cache: LRUCache<string, BuiltPage>): BuiltPage {
  const key = `${page.etag} ${head}`
  const cached = cache.get(key)
  if (cached !== undefined) return cached

  const html = Buffer.from(page.bodies.identity.toString().replace(/<title>.*?<\/title>/, () => head))
  const etag = `"${hash('sha256', key, 'base64url').slice(0, etagLength)}"`
  const variant = { ...page, etag, bodies: { br: brotliCompressSync(html), gzip: gzipSync(html), identity: html } }
  cache.set(key, variant)

  return variant
}

function sendPage({ headers }: FastifyRequest, reply: FastifyReply, page: BuiltPage): FastifyReply {
  reply.headers({
    'cache-control': `max-age=${pageMaxAgeSeconds}`,
    'content-security-policy': page.policy,
    etag: page.etag,
    'referrer-policy': 'no-referrer',
    vary: 'accept, accept-encoding, accept-language',
    'x-content-type-options': 'nosniff',
  })
  if (headers['if-none-match']?.includes(page.etag)) return reply.code(304).send()

  const encoding = pickEncoding(headers['accept-encoding'])
  if (encoding !== 'identity') reply.header('content-encoding', encoding)
  return reply.type('text/html; charset=utf-8').send(page.bodies[encoding])
}

/** Ignores encodings with a weight, such as `gzip;q=0.5`. Browsers don't send weights. */
function pickEncoding(acceptEncoding = ''): Encoding {
  const accepted = acceptEncoding.split(',').map(encoding => encoding.trim())
  if (accepted.includes('br')) return 'br'
  return accepted.includes('gzip') ? 'gzip' : 'identity'
}
