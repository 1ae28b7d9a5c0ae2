import { type CheckoutPageKind, maxListingOptions, takeCharacters } from '@bazaar/contract'
import type { FastifyRequest } from 'fastify'

/** A longer search is cut off. It's the limit of a listing's category and option names, too. */
const maxSearchLength = 100

export type StorefrontRoute =
  | { readonly kind: 'home' | 'category' | 'search'; readonly subject: string; readonly page: number }
  | { readonly kind: 'product'; readonly id: string; readonly selection: readonly string[] }
  | { readonly kind: 'policy'; readonly slug: string }
  | { readonly kind: CheckoutPageKind | 'not-found' | 'unavailable' }

/** Everything in a request that its page depends on. It's the cache key, so no visitor can change another's page. */
export interface PageRequest {
  readonly route: StorefrontRoute
  readonly language: string
  readonly keepsLanguage: boolean
  /** The shop's absolute URL, for search engines and link previews. It ends with a slash. */
  readonly shopUrl: string
  /** The shop's URL relative to the page, such as `../`. It works under any path prefix. */
  readonly basePath: string
}

/** Ignores other parameters, such as the tracking IDs that social networks add, so that they share a cached page. */
export function parseStorefrontRoute(kind: StorefrontRoute['kind'], request: FastifyRequest): StorefrontRoute {
  const { slug = '' } = request.params as { slug?: string }

  switch (kind) {
    case 'home':
    case 'category':
      return { kind, subject: slug, page: readPageNumber(request) }
    case 'search': {
      const subject = takeCharacters(readQueryText(request, 'q').trim(), maxSearchLength)
      return { kind, subject, page: readPageNumber(request) }
    }
    case 'product': {
      const selection = Array.from({ length: maxListingOptions }, (_, index) =>
        readQueryText(request, `option${index + 1}`),
      )
      return { kind, id: slug, selection }
    }
    case 'policy':
      return { kind, slug }
    default:
      return { kind }
  }
}

export function readQueryText({ query }: FastifyRequest, name: string): string {
  const value = (query as Record<string, unknown> | undefined)?.[name]
  return typeof value === 'string' ? value : ''
}

function readPageNumber(request: FastifyRequest): number {
  const text = readQueryText(request, 'page')
  return /^[1-9]\d{0,8}$/.test(text) ? Number(text) : 1
}
