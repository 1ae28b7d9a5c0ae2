/** The one place that builds absolute URLs to the shop, and that decides whether a URL or an origin is the shop's. */

import type { IncomingHttpHeaders } from 'node:http'
import type { FastifyRequest } from 'fastify'

const pathPrefixPattern = /^(\/[\w~%-][\w.~%-]*)+\/?$/

/** `protocol` and `host` come from `X-Forwarded-Proto` and `X-Forwarded-Host` if a trusted proxy sent them. */
type RequestTarget = Pick<FastifyRequest, 'protocol' | 'host' | 'headers'>

export interface PublicUrlOptions {
  /** The `--public-url` option, without a trailing slash. */
  readonly publicUrl?: string
  /** The origins of other sites that may use the shop. */
  readonly cors?: readonly string[]
}

/** With `--public-url`, no header has any influence on a link. Without it, each request tells the shop its URL. */
export class PublicUrl {
  /** The `--public-url` option with a trailing slash, or null if it wasn't given. */
  readonly base: URL | null
  readonly #otherOrigins: readonly string[]

  constructor({ publicUrl = '', cors = [] }: PublicUrlOptions = {}) {
    this.base = publicUrl === '' ? null : new URL(`${publicUrl}/`)
    this.#otherOrigins = cors
  }

  get adminUrl(): string | undefined {
    return this.base === null ? undefined : `${this.base.href}shop`
  }

  /** Ends with a slash. A proxy that serves the shop under a path may name that path in `X-Forwarded-Prefix`. */
  getShopUrl(request: RequestTarget): string {
    if (this.base !== null) return this.base.href

    const prefix = String(request.headers['x-forwarded-prefix'] ?? '')
    return `${request.protocol}://${request.host}${pathPrefixPattern.test(prefix) ? prefix.replace(/\/$/, '') : ''}/`
  }

  /** Whether a request comes from another site's page. An origin without a host, like a local file, counts too. */
  isCrossOrigin(headers: IncomingHttpHeaders): boolean {
    const { origin, host } = headers

    // No script can set `Sec-Fetch-Site`, and it stays true when a proxy replaces `Host`.
    if (origin === undefined || headers['sec-fetch-site'] === 'same-origin') return false
    return origin !== this.base?.origin && URL.parse(origin)?.host !== host?.toLowerCase()
  }

  /** Returns where a buyer goes after Stripe Checkout. Null for another site, which would be an open redirect. */
  resolveReturnUrl(request: RequestTarget, requested: string | undefined): string | null {
    const url = URL.parse(requested ?? this.getShopUrl(request))
    if (url === null || !/^https?:$/.test(url.protocol)) return null

    url.searchParams.delete('paid')
    url.hash = ''
    if (this.#isKnownOrigin(url)) return url.href

    const isRequestedHost = url.host === request.host
    if (this.base === null) return isRequestedHost ? url.href : null

    // The buyer opened the shop under another name, such as 127.0.0.1 or an alias with `www`.
    const isOwnPage = isRequestedHost || url.origin === getPageUrl(request.headers)?.origin
    if (!isOwnPage) return null

    const { href, pathname: prefix } = this.base
    return href + url.pathname.slice(url.pathname.startsWith(prefix) ? prefix.length : 1) + url.search
  }

  /** Stripe Checkout shows only images that are served over HTTPS. `home` also has the prefix that a proxy may add. */
  getImageBaseUrl(request: RequestTarget, home: string): string | undefined {
    const url = this.base === null && new URL(home).host === request.host ? home : this.getShopUrl(request)
    return url.startsWith('https:') ? url : undefined
  }

  /** An order keeps the link from its checkout, but the shop may have moved since. A custom order page stays. */
  updateOrderUrl(orderUrl: string): string {
    if (this.base === null) return orderUrl

    const url = URL.parse(orderUrl)
    const isStorefrontPage = url?.origin === this.base.origin && url.pathname.endsWith('/order')
    if (url !== null && this.#isKnownOrigin(url) && !isStorefrontPage) return orderUrl

    return `${this.base.href}order${url?.search ?? ''}`
  }

  #isKnownOrigin({ origin }: URL): boolean {
    return origin === this.base?.origin || this.#otherOrigins.includes(origin)
  }
}

/** The page that sent a request, as the browser names it. Null if there is none, or if it's on another site. */
export function getPageUrl(headers: IncomingHttpHeaders): URL | null {
  // Browsers send `Sec-Fetch-Site` only over HTTPS and to this computer.
  if ((headers['sec-fetch-site'] ?? 'same-origin') !== 'same-origin') return null
  return URL.parse(headers.origin ?? headers.referer ?? '')
}
