import { isDeepStrictEqual } from 'node:util'
import { type Command, keyIn, type LogEntry } from '@bazaar/contract'
import { requestIn, requestOf } from '@bazaar/order/shop/requests'
import type { ShopCall } from './shop-call.ts'

type CommandCall = ShopCall & { readonly asked: Command }

/** Finds the clients' calls that caused an entry of the log. */
export class Causes {
  readonly #callsByKey: ReadonlyMap<string, readonly CommandCall[]>

  constructor(calls: readonly ShopCall[]) {
    const commands = calls.filter((call): call is CommandCall => 'type' in call.asked)
    this.#callsByKey = Map.groupBy(commands, ({ asked }) => asked.key)
  }

  /** All client calls, including retries, that sent this entry's command. Idempotency key and content must both match. */
  of(entry: LogEntry): readonly CommandCall[] {
    if (entry.type === 'noop') return []

    const attempts = this.#callsByKey.get(keyIn(entry)) ?? []
    return attempts.filter(({ asked }) => {
      const request = requestOf(asked, name => name)
      return isDeepStrictEqual(request, requestIn(entry, asked))
    })
  }

  /** When the first call that caused this entry began. Minus infinity if no client caused it, as when a reservation expires. */
  invoked(entry: LogEntry): number {
    const attempts = this.of(entry)
    return attempts.length === 0 ? Number.NEGATIVE_INFINITY : Math.min(...attempts.map(({ invoked }) => invoked))
  }
}
