import { isDeepStrictEqual } from 'node:util'
import { type Command, getEventKey, type LogEntry } from '@bazaar/contract'
import { normalizeRequest, reconstructRequest } from '@bazaar/order/domain/requests'
import type { ShopCall } from './shop-call.ts'

type CommandCall = ShopCall & { readonly request: Command }

/** Finds the clients' calls that caused an entry of the log. */
export class CallIndex {
  readonly #callsByKey: ReadonlyMap<string, readonly CommandCall[]>

  constructor(calls: readonly ShopCall[]) {
    const commands = calls.filter((call): call is CommandCall => 'type' in call.request)
    this.#callsByKey = Map.groupBy(commands, ({ request }) => request.key)
  }

  /** All client calls, including retries, that sent this entry's command. Idempotency key and content must both match. */
  findCalls(entry: LogEntry): readonly CommandCall[] {
    if (entry.type === 'noop') return []

    const attempts = this.#callsByKey.get(getEventKey(entry)) ?? []
    return attempts.filter(({ request: asked }) => {
      const request = normalizeRequest(asked, name => name)
      return isDeepStrictEqual(request, reconstructRequest(entry, asked))
    })
  }

  /** When the first call that caused this entry began. Minus infinity if no client caused it, as when a reservation expires. */
  getFirstInvocationTime(entry: LogEntry): number {
    const attempts = this.findCalls(entry)
    return attempts.length === 0 ? Number.NEGATIVE_INFINITY : Math.min(...attempts.map(({ invoked }) => invoked))
  }
}
