/** Finds a route's types from a method and a path as a caller writes it, such as `/orders/${number}?limit=1`. */
import type { FormattedQuery } from '../log/service-queries.ts'
import type { Routes } from './route-map.ts'

export type HttpMethod = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** The paths of a method's routes as the server declares them, such as `/orders/:number`. */
export type RoutePattern<
  Method extends HttpMethod,
  RouteMap = Routes,
  Key = keyof RouteMap,
> = Key extends `${Method} ${infer Pattern}` ? Pattern : never

/** A path whose literal type was lost, for example in storage. Its body and its response are `unknown`. */
export type UncheckedPath = string & { readonly isUnchecked: true }

/**
 * The type of a path parameter. It's `Path` if a route has that path and knows the names in its query string.
 * Otherwise it's the text of the problem, which the compiler then quotes.
 */
export type ApiPath<Method extends HttpMethod, Path extends string> = [PathProblem<Method, Path>] extends [never]
  ? Path
  : NoInfer<PathProblem<Method, Path>>

/** Like `ApiPath`, for a route of the catalog or a replica. Its query string has to come from `formatQuery`. */
export type ServicePath<Method extends HttpMethod, Path extends string, RouteMap> = [
  ServicePathProblem<Method, Path, RouteMap>,
] extends [never]
  ? Path
  : NoInfer<ServicePathProblem<Method, Path, RouteMap>>

export type RouteQuery<Method extends HttpMethod, Path extends string> = Part<FindRoute<Method, Path>, 'query'>

export type RouteBody<Method extends HttpMethod, Path extends string, RouteMap = Routes> = Sendable<
  Part<FindRoute<Method, Path, RouteMap>, 'body'>
>

export type RouteResponse<Method extends HttpMethod, Path extends string, RouteMap = Routes> = Part<
  FindRoute<Method, Path, RouteMap>,
  'response'
>

/** The `data` member of a route's response. */
export type RouteData<Method extends HttpMethod, Path extends string> = Part<RouteResponse<Method, Path>, 'data'>

type Part<Whole, Name extends string> = Whole extends Record<Name, infer Value> ? Value : undefined

/** Sending a value doesn't change it, so its arrays may be read-only. */
type Sendable<Value> = Value extends Uint8Array
  ? Value
  : Value extends object
    ? { readonly [Name in keyof Value]: Sendable<Value[Name]> }
    : Value

type FindRoute<Method extends HttpMethod, Path extends string, RouteMap = Routes> = Path extends UncheckedPath
  ? { body: unknown; response: unknown }
  : RouteMap[MatchingKey<Method, Split<Before<Path, '?'>, '/'>, keyof RouteMap>]

type MatchingKey<Method extends HttpMethod, Segments, Key> = Key extends `${Method} ${infer Pattern}`
  ? Segments extends PatternSegments<Pattern>
    ? Key
    : never
  : never

type PatternSegments<Pattern extends string> = Pattern extends `${infer First}/${infer Rest}`
  ? [SegmentValue<First>, ...PatternSegments<Rest>]
  : [SegmentValue<Pattern>]

type SegmentValue<Segment> = Segment extends ':number' ? `${number}` : Segment extends `:${string}` ? string : Segment

/** Checks each member of a union, so that a valid method or path can't hide an invalid one. */
type PathProblem<Method extends HttpMethod, Path extends string> = Method extends unknown
  ? Path extends unknown
    ? [FindRoute<Method, Path>] extends [never]
      ? `the route map has no ${Method} ${Path}`
      : QueryProblem<QueryNames<Path>, RouteQuery<Method, Path>>
    : never
  : never

type ServicePathProblem<Method extends HttpMethod, Path extends string, RouteMap> = Method extends unknown
  ? Path extends unknown
    ? [FindRoute<Method, Path, RouteMap>] extends [never]
      ? `the route map has no ${Method} ${Before<Path, '?'>}`
      : Path extends `${Before<Path, '?'>}${QueryText<Part<FindRoute<Method, Path, RouteMap>, 'query'>>}`
        ? never
        : `the route map has another query for ${Method} ${Before<Path, '?'>}`
    : never
  : never

type QueryText<Query> = Query extends undefined ? '' : FormattedQuery<Query>

type QueryNames<Path extends string> = Path extends `${string}?${infer Query}` ? LiteralNames<Query> : never

/** Leaves out the names that are only known at run time. */
type LiteralNames<Query extends string> = Query extends `${infer First}&${infer Rest}`
  ? LiteralNames<First> | LiteralNames<Rest>
  : string extends Before<Query, '='>
    ? never
    : Before<Query, '='>

type QueryProblem<Name extends string, Query> = Name extends keyof Query
  ? never
  : `the route has no query parameter ${Name}`

type Before<Text extends string, Mark extends string> = Text extends `${infer Start}${Mark}${string}` ? Start : Text

type Split<Text extends string, Mark extends string> = Text extends `${infer First}${Mark}${infer Rest}`
  ? [First, ...Split<Rest, Mark>]
  : [Text]
