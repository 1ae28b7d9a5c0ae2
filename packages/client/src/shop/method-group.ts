import type { ApiCaller } from './api-caller.ts'

/** The methods for one area of the API. `BazaarClient` combines all groups, so they can't have state of their own. */
export abstract class MethodGroup {
  /** @internal */
  declare protected apiCaller: ApiCaller
}
