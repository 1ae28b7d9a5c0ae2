import { isDeepStrictEqual } from 'node:util'
import { refusal } from './errors.ts'
import { secondsPerDay } from './object-store.ts'
import type { ApiRequest, ApiResponse, Rule } from './types.ts'

/** Stripe sends these before an endpoint runs, so it doesn't save them under the idempotency key. */
const unsavedStatuses = [401, 409, 429]

interface SavedRequest {
  request: ApiRequest
  savedAt: number
  /** Undefined while the request is in progress. */
  response?: ApiResponse | undefined
}

/** The idempotency keys of one mode, test or live. */
export class IdempotencyKeys {
  readonly #saved = new Map<string | undefined, SavedRequest>()

  /** Responds as the rule says. Without one, it calls `execute`, or replays the response saved under the key. */
  async respond(
    request: ApiRequest,
    now: number,
    rule: Rule | null,
    execute: () => ApiResponse,
  ): Promise<ApiResponse | 'cut'> {
    this.#forgetBefore(now - secondsPerDay)

    const key = request.idempotencyKey
    const earlier = this.#saved.get(key)
    const current: SavedRequest = { request, savedAt: now }
    const isFirstUse = key !== undefined && earlier === undefined
    if (isFirstUse) this.#saved.set(key, current)
    request.isReplay = earlier !== undefined

    let usualResponse: ApiResponse | undefined
    const proceed = (): ApiResponse => {
      usualResponse ??= earlier ? replay(earlier, request) : execute()
      return usualResponse
    }

    try {
      const response = (await rule?.(request, proceed)) ?? proceed()
      current.response = response === 'cut' || unsavedStatuses.includes(response.status) ? usualResponse : response
      return response
    } finally {
      if (isFirstUse && current.response === undefined) this.#saved.delete(key)
    }
  }

  #forgetBefore(time: number): void {
    for (const [key, { savedAt }] of this.#saved) {
      if (savedAt < time) this.#saved.delete(key)
    }
  }
}

function replay({ request, response }: SavedRequest, { path, params }: ApiRequest): ApiResponse {
  if (request.path !== path || !isDeepStrictEqual(request.params, params)) {
    return refusal(400, 'This idempotency key was first used with other parameters.', { type: 'idempotency_error' })
  }
  if (response === undefined) {
    return refusal(409, 'A request with this idempotency key is in progress.', { code: 'idempotency_key_in_use' })
  }

  return { ...response, headers: { ...response.headers, 'idempotent-replayed': 'true' } }
}
