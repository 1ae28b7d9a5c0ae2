import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { HttpMethod, RawBody, RoutePattern } from '@bazaar/contract'
import type { FastifyReply, FastifyRequest, FastifySchema, RouteGenericInterface, RouteShorthandOptions } from 'fastify'
import type { Static, TSchema } from 'typebox'
import type { Service, TypeProvider } from './service.ts'

/**
 * A server as its routes see it. It accepts only a route that agrees with one of the contract's route maps, and only a
 * plugin that takes the same kind of app.
 */
export interface TypedApp<RouteMap>
  extends Omit<Service, Lowercase<HttpMethod> | 'head' | 'options' | 'all' | 'route' | 'register'> {
  get: AddRoute<'GET', RouteMap>
  post: AddRoute<'POST', RouteMap>
  put: AddRoute<'PUT', RouteMap>
  patch: AddRoute<'PATCH', RouteMap>
  delete: AddRoute<'DELETE', RouteMap>
  register(plugin: (app: TypedApp<RouteMap>) => Promise<void>): void
  register<Deps>(plugin: (app: TypedApp<RouteMap>, deps: Deps) => Promise<void>, deps: NoInfer<Deps>): void
}

/** Fastify's types are spelled out, because aliases for them would double the time that the frontend takes to check. */
type AddRoute<Method extends HttpMethod, RouteMap> = <
  Pattern extends RoutePattern<Method, RouteMap>,
  const Schema extends FastifySchema,
  Result extends HandlerResult<Route<Method, Pattern, RouteMap>>,
>(
  path: Pattern,
  options: RouteShorthandOptions<
    Server,
    IncomingMessage,
    ServerResponse,
    RouteGenericInterface,
    unknown,
    Schema,
    TypeProvider
  > &
    NoInfer<Agreement<Route<Method, Pattern, RouteMap>, Schema, Result>>,
  handler: (
    request: FastifyRequest<RouteGenericInterface, Server, IncomingMessage, Schema, TypeProvider>,
    reply: FastifyReply<RouteGenericInterface, Server, IncomingMessage, ServerResponse, unknown, Schema, TypeProvider>,
  ) => Result | Promise<Result>,
) => void

type Route<Method extends HttpMethod, Pattern extends string, RouteMap> = RouteMap[`${Method} ${Pattern}` &
  keyof RouteMap]

type HandlerResult<Entry> = Entry extends { response: infer Response }
  ? [Response] extends [RawBody]
    ? unknown
    : Response
  : never

/** Makes the compiler reject the options, and name what differs, unless the route agrees with its entry in the map. */
type Agreement<Entry, Schema, Result> = Reject<
  | Difference<'query', Member<Entry, 'query'>, QueryOf<Schema>>
  | Difference<'body', Member<Entry, 'body'>, TypeOf<Member<Schema, 'body'>>>
  | ResponseDifference<Member<Entry, 'response'>, Member<Member<Schema, 'response'>, 200>, Result>
>

type Reject<Differences> = [Differences] extends [never] ? unknown : { differsFromRouteMap: Differences }

type Difference<Name, Declared, Actual> =
  IsSame<Declared, Actual> extends true
    ? never
    : [Declared, Actual] extends [RawBody, RawBody | string | undefined]
      ? never
      : Name

/** Without a schema, the handler's result is sent as it is, so it may not have a member that the map lacks. */
type ResponseDifference<Declared, Schema, Result> = [Schema] extends [undefined]
  ? [Declared] extends [RawBody]
    ? never
    : ExtraMembers<Result, Declared>
  : Difference<'response', Declared, TypeOf<JsonSchema<Schema>>>

type JsonSchema<Schema> = Schema extends { content: { 'application/json': { schema: infer Json } } } ? Json : Schema

/** A schema without parameters counts as no query. */
type QueryOf<Schema, Query = TypeOf<Member<Schema, 'querystring'>>> = [keyof Query] extends [never] ? undefined : Query

type TypeOf<Schema> = Schema extends TSchema ? Static<Schema> : undefined

type Member<Whole, Name> = Whole extends unknown ? (Name extends keyof Whole ? Whole[Name] : undefined) : never

/** Stricter than assignability in both directions, which overlooks optional members. */
type IsSame<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false

/** The names of the members, at any depth, that `Actual` has and `Declared` lacks. */
type ExtraMembers<Actual, Declared> = true extends IsSame<Actual, Declared> | IsSame<unknown, Declared>
  ? never
  : Actual extends readonly (infer Item)[]
    ? ExtraMembers<Item, Member<NonNullable<Declared>, number>>
    : Actual extends object
      ? { [Name in keyof Actual]-?: ExtraMember<Name, Actual[Name], Member<NonNullable<Declared>, Name>> }[keyof Actual]
      : never

type ExtraMember<Name, Actual, Declared> = [Declared] extends [undefined] ? Name : ExtraMembers<Actual, Declared>
