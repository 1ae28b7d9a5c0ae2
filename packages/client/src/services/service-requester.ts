import {
  type HttpMethod,
  LineSplitter,
  type RawBody,
  type RouteBody,
  type RouteResponse,
  type ServicePath,
} from '@bazaar/contract'
import {
  type AttemptOptions,
  type BytesResponse,
  maxStreamLineBytes,
  Requester,
  type StreamOptions,
} from '../transport/requester.ts'
import { deadConnectionMs } from '../transport/slow-peers.ts'

/** A requester that accepts only the calls that agree with a service's route map, such as `CatalogRoutes`. */
export interface ServiceRequester<RouteMap> extends Pick<Requester, 'upgrade' | 'createConnectionError' | 'close'> {
  get<Path extends string>(
    path: ServicePath<'GET', Path, RouteMap>,
    options?: AttemptOptions,
  ): Promise<JsonResponse<RouteResponse<'GET', Path, RouteMap>>>
  call<Method extends HttpMethod, Path extends string>(
    method: Method,
    path: ServicePath<Method, Path, RouteMap>,
    ...rest: BodyAndOptions<RouteBody<Method, Path, RouteMap>>
  ): Promise<{ body: JsonResponse<RouteResponse<Method, Path, RouteMap>> }>
  bytes<Method extends HttpMethod, Path extends string>(
    method: Method,
    path: ServicePath<Method, Path, RouteMap>,
    ...rest: BodyAndOptions<RouteBody<Method, Path, RouteMap>>
  ): Promise<BytesResponse>
  text<Path extends string>(path: ServicePath<'GET', Path, RouteMap>, options?: AttemptOptions): Promise<string>
  lines<Path extends string>(
    path: ServicePath<'GET', Path, RouteMap>,
    options?: StreamOptions,
  ): Promise<AsyncIterable<Buffer>>
}

export class LineRequester extends Requester {
  /** Like `stream`. Each buffer holds one or more complete lines, with their newlines. */
  lines(path: string, options: StreamOptions = {}): Promise<AsyncIterable<Buffer>> {
    const splitter = new LineSplitter(maxStreamLineBytes)
    const idleMs = options.idleMs ?? deadConnectionMs
    // undici's chunks are buffers.
    return this.stream(path, { ...options, idleMs }, chunk => splitter.pushBytes(chunk as Buffer))
  }
}

export function createServiceRequester<RouteMap>(socket: string, connections?: number): ServiceRequester<RouteMap> {
  return new LineRequester(socket, connections) as ServiceRequester<RouteMap>
}

/** A requester doesn't serialize a body, so it can't call a route that takes JSON. Use a `CallChannel` for that. */
type BodyAndOptions<Body> = Body extends undefined
  ? [body?: undefined, options?: AttemptOptions]
  : [body: Body extends RawBody ? Buffer : never, options?: AttemptOptions]

/** A route that never responds with JSON has no response that a caller could use. */
type JsonResponse<Response> = NoInfer<
  [Response] extends [RawBody | string] ? unknown : Exclude<Response, string | Uint8Array>
>
