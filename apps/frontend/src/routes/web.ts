import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { getNetworkUrls } from '@bazaar/client'
import { BazaarError, sampleProducts } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import { LRUCache } from 'lru-cache'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'

const pageMaxAgeSeconds = 60

/** How long the cluster status is cached. Each browser tab with the admin UI polls it several times a second. */
const sightMaxAgeMs = 150

/** How many copies of the storefront's HTML are cached. There is one for each language and each URL that leads to the shop. */
const cachedPagesMax = 20

const open = routeOptions({ requires: 'nothing' })
const samples = sampleProducts.map(({ name }) => name)

export function servePage(
  app: Service,
  url: string,
  named: () => PageName,
  headOf?: (request: FastifyRequest) => string,
): void {
  const read = new Map<PageName, ReadonlyMap<string, PageFiles>>()
  const heads = new LRUCache<string, PageFiles>({ max: cachedPagesMax })
  app.get(url, open, (request, reply) => {
    const { accept = '*/*', 'accept-encoding': codings = '', 'if-none-match': known } = request.headers
    const { 'accept-language': languages = '' } = request.headers
    if (!/text\/html|text\/\*|\*\/\*/.test(accept)) throw new BazaarError('ROUTE_NOT_FOUND', `no route for GET ${url}`)

    const name = named()
    const pages = read.get(name) ?? readPages(name)
    read.set(name, pages)

    // If the visitor chooses a language in the menu, the page sends `?lang=de`.
    const { lang = '' } = request.query as { lang?: unknown }
    const plain = inLanguage(pages, `${lang},${languages}`)
    const files = name === 'store' && headOf !== undefined ? withHead(plain, headOf(request), heads) : plain
    reply.headers({
      'cache-control': `max-age=${pageMaxAgeSeconds}`,
      'content-security-policy': files.policy,
      etag: files.etag,
      'referrer-policy': 'no-referrer',
      vary: 'accept, accept-encoding, accept-language',
      'x-content-type-options': 'nosniff',
    })

    // Only the admin UI ('page') gets this header, because it causes a browser warning if the page is served over plain HTTP.
    if (name === 'page') reply.header('cross-origin-opener-policy', 'same-origin')
    if (known?.includes(files.etag)) return reply.code(304).send()

    // Encodings with a weight, such as `gzip;q=0.5`, are ignored. Browsers send no weights.
    const offered = codings.split(',').map(coding => coding.trim())
    const coding = (['br', 'gzip'] as const).find(each => offered.includes(each)) ?? 'identity'
    if (coding !== 'identity') reply.header('content-encoding', coding)
    return reply.type('text/html; charset=utf-8').send(files.bodies[coding])
  })
}

/** Returns the page with its title tag replaced by `head`. The result is cached, so that it is compressed only once. */
function withHead(page: PageFiles, head: string, known: LRUCache<string, PageFiles>): PageFiles {
  const key = `${page.etag} ${head}`
  let files = known.get(key)
  if (files === undefined) {
    const html = Buffer.from(page.bodies.identity.toString().replace(/<title>.*?<\/title>/, () => head))
    const etag = `"${hash('sha256', key, 'base64url').slice(0, 22)}"`
    files = { ...page, etag, bodies: { br: brotliCompressSync(html), gzip: gzipSync(html), identity: html } }
    known.set(key, files)
  }

  return files
}

/** Internal routes for the shop's own page. They may change with every release. */
export function registerAdminRoutes(app: Service, parts: AppDeps): void {
  const { access, cluster, queries, currency } = parts
  const { host = '127.0.0.1', port = 0, keyPair = null } = parts.http

  /** Caches the cluster status as JSON. The key says whether the caller has a token. */
  const sights = new Map<boolean, { atMs: number; json: Promise<string> }>()

  app.get('/page/shop', routeOptions({ requires: 'nothing', ignoresInvalidToken: true }), async request => {
    const { tokenName, permissions, sessionId } = access.getCaller(request)
    const isOwner = permissions.includes('owner')
    const { ordersRequireToken } = access
    const hasControl = isOwner && parts.supervisorSocket !== null
    const caller = {
      by: tokenName,
      may: permissions.filter(right => right !== 'owner'),
      session: sessionId,
      isOwner,
      hasControl,
    }
    const address = getNetworkUrls(host, port, keyPair !== null)[0]
    const hasStore = parts.services?.store.exists === true

    return {
      data: { now: Date.now(), currency, address, ordersNeedToken: ordersRequireToken, hasStore, samples, ...caller },
    }
  })

  app.get<{ Params: { number: string } }>(
    '/page/orders/:number/history',
    routeOptions({ requires: 'orders' }),
    async ({ params: { number } }) => {
      if (!/^[1-9]\d{0,14}$/.test(number)) throw new BazaarError('ORDER_NOT_FOUND', `${number}: no such order`)
      return { data: await queries.execute({ historyOf: Number(number) }) }
    },
  )

  app.get('/page/votes', open, async () => ({ data: await cluster.getVotes() }))

  app.get('/page/cluster', open, async (request, reply) => {
    const caller = access.getCaller(request)
    const isInsider = caller.permissions.length > 0
    let sight = sights.get(isInsider)

    if (sight === undefined || performance.now() - sight.atMs > sightMaxAgeMs) {
      const json = cluster.status().then(status => JSON.stringify({ data: access.redactClusterStatus(status, caller) }))
      sight = { atMs: performance.now(), json }
      sights.set(isInsider, sight)
    }

    reply.type('application/json; charset=utf-8')
    return sight.json
  })
}

/** The folder of the built page. Tests run this file in `src/routes`, and the shop runs the bundle in `dist`. */
export const frontendDistDirectory = import.meta.dirname.replace(/[\\/](?:src|dist)(?:[\\/]routes)?$/, '/dist')

type PageName = 'page' | 'class' | 'store'

interface PageFiles {
  readonly etag: string
  readonly policy: string
  readonly bodies: Readonly<Record<'br' | 'gzip' | 'identity', Buffer>>
}

/** Reads the page in each language, such as `page.de.html`. */
function readPages(name: PageName): ReadonlyMap<string, PageFiles> {
  const folder = join(frontendDistDirectory, 'public')
  const files = readdirSync(folder).map(file => file.split('.'))
  const ofPage = files.filter(([page, , ending]) => page === name && ending === 'json')
  const pages = ofPage.map(([, language = '']): [string, PageFiles] => {
    const read = (ending: string) => readFileSync(join(folder, `${name}.${language}.${ending}`))
    const bodies = { br: read('html.br'), gzip: read('html.gz'), identity: read('html') }
    return [language, { ...JSON.parse(read('json').toString()), bodies }]
  })

  return new Map(pages)
}

/** Picks the page in the visitor's first available language, or English. `languages` is like `de-AT, de;q=0.9, en;q=0.8`. */
function inLanguage(pages: ReadonlyMap<string, PageFiles>, languages: string): PageFiles {
  const found = languages.split(',').map(each => pages.get(each.trim().toLowerCase().split(/[-;]/, 1)[0] ?? ''))
  return found.find(page => page !== undefined) ?? (pages.get('en') as PageFiles)
}
