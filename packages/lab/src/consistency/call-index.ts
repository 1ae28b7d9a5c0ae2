import { isDeepStrictEqual } from 'node:util'
import { type Command, getEventKey, type LogEntry } from '@bazaar/contract'
import { normalizeRequest, reconstructRequest } from '@bazaar/order/domain/commands/requests'
import type { ShopCall } from './shop-call.ts'

type CommandCall = ShopCall & { readonly request: Command }

/** Finds the client calls that caused a log entry. */
export class CallIndex {
  readonly #callsByKey: ReadonlyMap<string, readonly CommandCall[]>

  constructor(calls: readonly ShopCall[]) {
    const commands = calls.filter((call): call is CommandCall => 'type' in call.request)
    this.#callsByKey = Map.groupBy(commands, ({ request }) => request.key)
  }

  /** Finds all calls, including retries, that sent this entry's command. The idempotency key and content must match. */
  findCalls(entry: LogEntry): readonly CommandCall[] {
    if (entry.type === 'noop') return []

    const attempts = this.#callsByKey.get(getEventKey(entry)) ?? []
    return attempts.filter(({ request }) => {
      const normalized = normalizeRequest(request, name => name)
      return isDeepStrictEqual(normalized, reconstructRequest(entry, request))
    })
  }

  /** Returns when the first call for this entry began, or -Infinity if no client caused it, as with an expiry. */
  getFirstInvocationTime(entry: LogEntry): number {
    const attempts = this.findCalls(entry)
    return attempts.length === 0 ? Number.NEGATIVE_INFINITY : Math.min(...attempts.map(({ invoked }) => invoked))
  }
}
