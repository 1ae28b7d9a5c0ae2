import { isUtf8 } from 'node:buffer'
import type { IncomingHttpHeaders } from 'node:http'
import { BazaarError } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { TSchema } from 'typebox'
import { getRouteMetadata } from './route-options.ts'

const jsonType = 'application/json'

/** Matches the JSON content type. Parameters such as `charset` are allowed and ignored (RFC 8259, 11). */
const isCalledJSON = /^application\/json *(;|$)/i

/**
 * Matches Unicode text-direction characters, raw or JSON-escaped.
 * Also matches an escaped backslash, so that the plain text `\\u202a` is not mistaken for such a character.
 */
const turns = /\\\\|\\u20(?:2[a-e]|6[6-9])|[\u202a-\u202e\u2066-\u2069]/gi
const strings = /"(?:[^"\\]|\\.)*"/g
const colons = /:/g

/**
 * Parses every body as JSON, because many clients send a wrong `Content-Type`. Cross-origin web pages are the exception: they
 * must send `application/json`, which makes the browser do a CORS preflight first (Fetch Standard, 2.2.2).
 */
export function registerJsonBodyParser(app: Service): void {
  refuseLooseJSON(app)
  app.addHook('onRequest', (request, _reply, done) => {
    // Skips GET requests, which have no body. This saves time, because Node builds `request.headers` only on first use.
    if (request.method === 'GET') return done()

    const { headers } = request
    const type = headers['content-type']
    if (type === jsonType) return done()

    // Whether a browser would have sent a CORS preflight. A JSON content type or an `Idempotency-Key` header triggers one.
    const hasAsked = isCalledJSON.test(type ?? '') || headers['idempotency-key'] !== undefined
    if (headers.origin !== undefined && !hasAsked && hasBody(headers) && isForeign(headers)) {
      const rule = `content-type must be ${jsonType} on a page of ${headers.origin}`
      return done(new BazaarError('UNSUPPORTED_MEDIA_TYPE', `${rule}, got ${JSON.stringify(type ?? null)}`))
    }

    if (type !== undefined || hasBody(headers)) headers['content-type'] = jsonType
    done()
  })
}

function hasBody(headers: IncomingHttpHeaders): boolean {
  return headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0'
}

/** Whether the `Origin` header names another host than `Host`. An origin without a host, such as a local file, is foreign. */
function isForeign({ origin = '', host }: IncomingHttpHeaders): boolean {
  return URL.parse(origin)?.host !== host?.toLowerCase()
}

/** Refuses JSON that two parsers could read differently, because it has a field twice (RFC 8259, 4) or is not in UTF-8 (8.1). */
function refuseLooseJSON(app: Service): void {
  const parse = app.getDefaultJsonParser('ignore', 'ignore')
  app.removeContentTypeParser(jsonType)
  app.addContentTypeParser(jsonType, { parseAs: 'buffer' }, (request, bytes: Buffer, done) => {
    const refusal = refusalOf(request.headers)
    if (refusal !== null) return done(refusal)

    // Some clients send the content type of JSON with every request, even without a body.
    if (bytes.length === 0 && request.method === 'DELETE') return done(null, undefined)
    if (!isUtf8(bytes)) return done(new BazaarError('INVALID', 'body must be UTF-8, and is not'))

    const text = bytes.toString().replace(turns, found => (found === '\\\\' ? found : ''))
    parse(request, text, (error: Error | null, body?: unknown) => {
      if (error !== null) done(error)
      else if (hasDuplicateFields(text, body)) done(new BazaarError('INVALID', 'body must name each field once'))
      else done(null, body)
    })
  })
}

/** Refuses compressed bodies (RFC 9110, 15.5.16) and unknown transfer codings (RFC 9112, 6.1). */
function refusalOf(headers: IncomingHttpHeaders): BazaarError | null {
  const { 'content-encoding': content = 'identity', 'transfer-encoding': transfer = 'chunked' } = headers
  if (content.toLowerCase() !== 'identity') {
    return new BazaarError(
      'UNSUPPORTED_MEDIA_TYPE',
      `body must come without a content-encoding, got ${JSON.stringify(content)}`,
    )
  }
  if (transfer.toLowerCase() !== 'chunked') {
    return new BazaarError('NOT_IMPLEMENTED', `transfer-encoding must be chunked, got ${JSON.stringify(transfer)}`)
  }

  return null
}

function hasDuplicateFields(text: string, body: unknown): boolean {
  const fields = fieldsIn(body)
  return count(text) !== fields && count(text.replaceAll(strings, '')) !== fields
}

function fieldsIn(body: unknown): number {
  let fields = 0
  // Uses a stack instead of recursion, because a body may be nested very deeply.
  const open = [body]
  while (open.length > 0) {
    const value = open.pop()
    if (typeof value !== 'object' || value === null) continue

    const inner = Object.values(value)
    if (!Array.isArray(value)) fields += inner.length
    for (const each of inner) {
      if (typeof each === 'object') open.push(each)
    }
  }

  return fields
}

function count(text: string): number {
  return text.match(colons)?.length ?? 0
}

const whole = /^(0|[1-9][0-9]{0,15})$/

/** Parses integers in query strings, and rejects unknown parameters, so that a typo like `?limt=5` is not silently ignored. */
export function registerQueryParser(app: Service): void {
  app.addHook('onRoute', route => {
    const { properties = {} } = (route.schema?.querystring ?? {}) as { properties?: Record<string, TSchema> }
    const isDocumented = 'id' in getRouteMetadata(route)

    const mistakeIn = (query: Record<string, unknown>): Error | undefined => {
      for (const name of Object.keys(query)) {
        const known = properties[name] as { type?: string } | undefined
        if (known === undefined && isDocumented) {
          return new BazaarError('INVALID', `querystring.${name.slice(0, 80)} is not a known field`)
        }

        const given = query[name]
        if (known?.type === 'integer' && whole.test(String(given))) query[name] = Number(given)
        else if (typeof given === 'string') query[name] = given.replace(/[\u202a-\u202e\u2066-\u2069]/g, '')
      }

      return undefined
    }

    const read = (request: FastifyRequest, _reply: FastifyReply, done: (error?: Error) => void): void => {
      done(request.url.includes('?') ? mistakeIn(request.query as Record<string, unknown>) : undefined)
    }

    route.preValidation = [read, ...[route.preValidation ?? []].flat()]
  })
}
