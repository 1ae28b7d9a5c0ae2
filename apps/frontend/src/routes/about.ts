import type { FastifySchema, RouteOptions } from 'fastify'
import type { TSchema } from 'typebox'
import type { PublicReason } from '../openapi/errors.ts'

/** The permission that a route needs. A `where closed` route is public unless the shop requires a token for ordering. */
export type Need =
  | 'nothing'
  | 'orders where closed'
  | 'orders or stock where closed'
  | 'orders'
  | 'stock'
  | 'read'
  | 'owner'

interface OfThePage {
  readonly needs: Need
  /** If true, an invalid token is ignored instead of causing a 401. */
  readonly takesAnyToken?: boolean
}

export interface Operation extends OfThePage {
  readonly id: string
  readonly summary: string
  readonly description?: string
  readonly headers?: Readonly<Record<string, TSchema>>
  /** The body's schema, for the documentation only. Set by routes that validate the body themselves for speed. */
  readonly body?: TSchema
  /** Example request bodies for the API docs, keyed by title. */
  readonly bodies?: Readonly<Record<string, unknown>>
  readonly answer: TSchema
  readonly answerType?: string
  readonly answerAsJSON?: TSchema
  readonly errors?: readonly PublicReason[]
}

/** Builds a route's Fastify options, with its access rule and documentation. Every public route must use this. */
export function about<Schema extends FastifySchema>({
  schema,
  ...about
}: (Operation | OfThePage) & { schema?: Schema }): { config: object; schema?: Schema } {
  return { config: { about }, schema }
}

export function aboutOf({ config, method, url }: RouteOptions): Operation | OfThePage {
  const { about } = (config ?? {}) as { about?: Operation | OfThePage }
  if (about === undefined) throw new Error(`${method} ${url} does not say who may use it`)
  return about
}
