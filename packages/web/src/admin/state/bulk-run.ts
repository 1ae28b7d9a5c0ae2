import { type ApiRequestError, catchApiError, isRetryableApiError } from '../../shared/api.ts'

/** Whether the remaining requests would fail too, each perhaps only after a long wait. */
const affectsAll = (error: ApiRequestError): boolean =>
  isRetryableApiError(error) || error.reason === 'PAYMENT_DOWN' || [401, 403].includes(error.status)

/** Runs a request for each batch, and records the failures. After one that affects all, it sends no more. */
export class BulkRun<Item> {
  readonly failures = new Map<Item, ApiRequestError>()
  fatalError: ApiRequestError | null = null

  async attempt(items: readonly Item[], request: () => Promise<void>): Promise<void> {
    const error = this.fatalError ?? (await catchApiError(request))
    if (error === null) return

    if (affectsAll(error)) this.fatalError = error
    for (const item of items) this.failures.set(item, error)
  }
}
