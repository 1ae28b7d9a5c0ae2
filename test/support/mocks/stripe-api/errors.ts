import type { ApiResponse } from './types.ts'

type ErrorDetails = Partial<Record<'type' | 'code' | 'param', string>>

/** Returns an error response in Stripe's format. */
export function refusal(status: number, message: string, details: ErrorDetails = {}): ApiResponse {
  const type = status >= 500 ? 'api_error' : 'invalid_request_error'
  return { status, body: { error: { type, message, ...details } } }
}

export class ApiError extends Error {
  readonly response: ApiResponse

  constructor(status: number, message: string, details?: ErrorDetails) {
    super(message)
    this.response = refusal(status, message, details)
  }
}

/** Rejects the request with a 400 unless the condition holds. */
export function check(condition: unknown, message: string, details?: ErrorDetails): asserts condition {
  if (!condition) throw new ApiError(400, message, details)
}
