import type { ApiPath, RouteBody, RouteResponse } from '@bazaar/contract'

export interface ImportRequest {
  method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  path: string
  body?: unknown
  ifMatch?: string
}

/** A request that the compiler checks against the route map. */
interface RouteRequest<Method extends ImportRequest['method'], Path extends string> extends ImportRequest {
  method: Method
  path: ApiPath<Method, Path>
  body?: NoInfer<RouteBody<Method, Path>>
}

export type ImportResponse<Body> = Body | { error: { code: number; reason?: string; message: string } }

export type StoredImageResult = { id: string } | { problem: string }

/** The shop that an import is applied to. The CLI and the admin each reach it in their own way. */
export interface ImportTarget {
  /**
   * Sends a request so that it takes effect at most once. Resolves to `{ error }` if the shop rejects the change, and
   * throws on an outage. `error` is the CLI's or the admin's own error, so the import can rethrow it.
   */
  send<Method extends ImportRequest['method'], Path extends string>(
    request: RouteRequest<Method, Path>,
  ): Promise<ImportResponse<RouteResponse<Method, Path>>>
  /** Downloads an image into the shop. Resolves to the reason if this image can't be had, and throws on an outage. */
  storeImage(url: string): Promise<StoredImageResult>
  hasImage(id: string): Promise<boolean>
  /** How many stock counts and deactivations may be in flight at once. */
  maxConcurrentRequests: number
}

export interface ImportProgress {
  step: 'products' | 'listings' | 'stock' | 'images'
  done: number
  total: number
}
