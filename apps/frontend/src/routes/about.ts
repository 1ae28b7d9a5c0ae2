import type { FastifySchema, RouteOptions } from 'fastify'
import type { TSchema } from 'typebox'
import type { PublicReason } from '../openapi/errors.ts'

/** The right that a route needs. `… where closed` is needed only in a closed shop, where orders need a token. */
export type Need = 'nothing' | 'orders where closed' | 'orders or stock where closed' | 'orders' | 'stock' | 'read' | 'owner'

interface OfThePage {
  readonly needs: Need
  /** Whether the route also answers requests with an unknown token. */
  readonly takesAnyToken?: boolean
}

export interface Operation extends OfThePage {
  readonly id: string
  readonly summary: string
  readonly description?: string
  readonly headers?: Readonly<Record<string, TSchema>>
  /** The schema of the body, for the documentation. Only set if the route checks the body itself, because that is quicker. */
  readonly body?: TSchema
  /** Examples of bodies, each under a name that says what the request does. */
  readonly bodies?: Readonly<Record<string, unknown>>
  readonly answer: TSchema
  readonly answerType?: string
  /** The answer to a request that accepts only JSON, if `answerType` is another type. */
  readonly answerAsJSON?: TSchema
  /** Errors besides those that all requests can get. `UNAUTHORIZED` is for routes where only some requests need a token. */
  readonly errors?: readonly PublicReason[]
}

/** The options of a public route. The application does not start if a route lacks them. `schema` checks requests, and /docs shows it. */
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
