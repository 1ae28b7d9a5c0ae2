import {
  BasketRequest,
  BazaarError,
  httpStatusByReason,
  LineRequest,
  Name,
  NamedProductRequest,
  OrderChange,
  OrderRequest,
  ProductRequest,
  StockRequest,
} from '@bazaar/contract'
import Type, { type TObject, type TSchema } from 'typebox'
import { idempotencyKeyHeader } from '../http/idempotency-key.ts'
import type { ApiOperation } from '../http/route-options.ts'
import { errorDescriptions, exampleErrorDetails, type PublicErrorReason } from './errors.ts'
import { responseSchemas } from './responses.ts'

export interface DocumentedRoute {
  readonly method: string | readonly string[]
  readonly url: string
  readonly operation: ApiOperation
  readonly schema?: { readonly body?: unknown; readonly querystring?: unknown }
}

const named: Readonly<Record<string, TSchema>> = {
  ...responseSchemas,
  OrderRequest,
  BasketRequest,
  LineRequest,
  OrderChange,
  ProductRequest,
  NamedProductRequest,
  StockRequest,
}

const pathParameters: Readonly<Record<string, TSchema>> = {
  name: Name,
  number: Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }),
}

/** The errors that any request may get (`usualErrors`), and those that only requests with a body may get (`bodyErrors`). */
const usualErrors: readonly PublicErrorReason[] = [
  'INVALID',
  'WRONG_HOST',
  'TOO_MANY_REQUESTS',
  'HEADERS_TOO_LARGE',
  'INTERNAL',
]

const bodyErrors: readonly PublicErrorReason[] = ['BODY_TOO_LARGE', 'UNSUPPORTED_MEDIA_TYPE', 'NOT_IMPLEMENTED']

const readErrors: readonly PublicErrorReason[] = ['NO_QUORUM', 'OVERLOADED', 'STANDBY']
const writeErrors: readonly PublicErrorReason[] = ['KEY_REUSED', 'UPGRADING', ...readErrors]
const aboutGoods = /^\/(products|stocks|orders|sales)\b/

const description = `The stock and the orders of a shop. It never sells more than it has.

Each error has a \`reason\` for programs, and an \`X-Request-Id\` to find it in the shop's log. If you get a 503 or no answer,
repeat the request with the same \`Idempotency-Key\`. The shop carries it out only once.`

/** Describes the routes as OpenAPI 3.1. The schemas are the same that check the requests. */
export function buildOpenApiDocument(routes: readonly DocumentedRoute[]): object {
  const paths: Record<string, Record<string, unknown>> = {}
  for (const route of routes) {
    const path = route.url.replaceAll(/:(\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [String(route.method).toLowerCase()]: described(route) }
  }

  return {
    openapi: '3.1.0',
    info: { title: 'Bazaar', version: '1.0.0', description, license: { name: 'MIT', identifier: 'MIT' } },
    // The server URL is relative, because a proxy may serve the shop under a path prefix.
    servers: [{ url: './' }],
    tags: [
      { name: 'products' },
      { name: 'orders' },
      { name: 'sales' },
      { name: 'shop' },
      { name: 'tokens' },
      { name: 'stocks', description: 'The same as `products`, under the name that some editions of the course use.' },
    ],
    paths,
    components: {
      schemas: Object.fromEntries(Object.entries(named).map(([name, schema]) => [name, withNames(schema, name)])),
      examples: Object.fromEntries(
        Object.keys(errorDescriptions).map(reason => [reason, exampleOf(reason as PublicErrorReason)]),
      ),
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description:
            'The token from the file `admin-token` in the data folder, or one that you made with `bazaar token add`.',
        },
      },
    },
  }
}

function described({ method, url, operation, schema = {} }: DocumentedRoute): object {
  const { id, summary, description, requires, body = schema.body, requestExamples = {} } = operation
  const isRead = method === 'GET'
  const isAboutGoods = aboutGoods.test(url)
  const [tag = 'shop'] = /^\/(tokens|sessions|invitations)\b/.test(url)
    ? ['tokens']
    : (aboutGoods.exec(url)?.slice(1) ?? [])
  const headers = isAboutGoods && !isRead ? idempotencyKeyHeader : (operation.headers ?? {})
  const errors = [...(operation.errors ?? []), ...(isAboutGoods ? (isRead ? readErrors : writeErrors) : [])]
  const inPath = Array.from(url.matchAll(/:(\w+)/g), ([, name = '']) => [name, pathParameters[name]] as const)
  const query = (schema.querystring as Partial<TObject> | undefined)?.properties ?? {}
  const isForAll = requires === 'nothing' && !errors.includes('UNAUTHORIZED')
  const isForSome = requires === 'nothing' || requires.endsWith('where closed')
  const parameters = [
    ...inPath.map(([name, schema]) => ({ name, in: 'path', required: true, schema: withNames(schema) })),
    ...Object.entries(query).map(([name, schema]) => parameter(name, 'query', schema)),
    ...Object.entries(headers).map(([name, schema]) => parameter(name, 'header', schema)),
  ]
  const examples = Object.fromEntries(Object.entries(requestExamples).map(([name, value]) => [name, { value }]))

  return {
    operationId: id,
    tags: [tag],
    summary,
    description,
    security: isForAll ? [] : isForSome ? [{}, { token: [] }] : [{ token: [] }],
    parameters: parameters.length > 0 ? parameters : undefined,
    requestBody: body && { required: true, content: { 'application/json': { schema: withNames(body), examples } } },
    responses: answersOf({ ...operation, errors }, !isRead),
  }
}

function parameter(name: string, place: 'query' | 'header', schema: TSchema): object {
  // The parameter is described by the schema's `title`, because our schemas use `description` for error messages.
  const { title, ...rule } = withNames(schema) as { title?: string }
  return { name, in: place, description: title, schema: rule }
}

function answersOf(
  {
    response,
    jsonResponse,
    responseContentType = 'application/json',
    requires,
    ignoresInvalidToken = false,
    errors = [],
  }: ApiOperation,
  hasBody: boolean,
): object {
  const reasons: PublicErrorReason[] = [
    ...usualErrors,
    ...(ignoresInvalidToken ? [] : (['UNAUTHORIZED'] as const)),
    ...(requires === 'nothing' ? [] : (['FORBIDDEN'] as const)),
    ...(hasBody ? bodyErrors : []),
    ...errors,
  ]

  const byStatus = Map.groupBy(new Set(reasons), reason => httpStatusByReason[reason])
  const asJSON = jsonResponse && { 'application/json': { schema: withNames(jsonResponse) } }
  return {
    200: { description: 'Done.', content: { [responseContentType]: { schema: withNames(response) }, ...asJSON } },
    ...Object.fromEntries(Array.from(byStatus, ([status, reasons]) => [status, refusal(status, reasons)])),
  }
}

function refusal(status: number, reasons: readonly PublicErrorReason[]): object {
  const retries = status === 503 || status === 429
  return {
    description: reasons.map(reason => `\`${reason}\`: ${errorDescriptions[reason]}`).join(' '),
    headers: {
      'X-Request-Id': { schema: { type: 'string' } },
      'Retry-After': retries ? { description: 'How many seconds to wait.', schema: { type: 'integer' } } : undefined,
    },
    content: {
      'application/json': {
        schema: withNames(responseSchemas.Error),
        examples: Object.fromEntries(reasons.map(reason => [reason, { $ref: `#/components/examples/${reason}` }])),
      },
    },
  }
}

function exampleOf(reason: PublicErrorReason): object {
  const summary = errorDescriptions[reason]
  return { summary, value: new BazaarError(reason, summary, undefined, exampleErrorDetails[reason]).toBody() }
}

let nameOf: ReadonlyMap<string, string> | undefined

/** Replaces each named subschema by a `$ref`. `own` is the name of the schema itself, which must not be replaced. */
function withNames(schema: unknown, own?: string): unknown {
  nameOf ??= new Map(Object.entries(named).map(([name, schema]) => [JSON.stringify(schema), name]))
  if (typeof schema !== 'object' || schema === null) return schema

  const name = nameOf.get(JSON.stringify(schema))
  if (name !== undefined && name !== own) return { $ref: `#/components/schemas/${name}` }
  if (Array.isArray(schema)) return schema.map(each => withNames(each))

  const words = wordsOf(schema)
  if (words !== null) return words
  return Object.fromEntries(Object.entries(schema).map(([key, value]) => [key, withNames(value)]))
}

/** Turns an `anyOf` of string constants into an `enum`, which is easier to read. Returns null for any other schema. */
function wordsOf({ anyOf, ...rest }: { anyOf?: readonly { const?: unknown }[] }): object | null {
  if (anyOf === undefined || !anyOf.every(each => typeof each.const === 'string')) return null
  return { ...rest, type: 'string', enum: anyOf.map(each => each.const) }
}
