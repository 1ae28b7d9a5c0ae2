import type { LookupOperation, ShopCall, ShopOutcome } from '@bazaar/lab'

/** The clients' requests and the responses they received. Times are the scheduler's, in ms. */
export class History {
  readonly #now: () => number
  readonly calls: ShopCall[] = []
  readonly lookups: LookupOperation[] = []
  /** The highest order number that any client has seen. */
  highestOrderNumber = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Records the start of a call. It counts as pending until the returned function is called with its outcome. */
  beginCall(call: Pick<ShopCall, 'client' | 'frontend' | 'request'>): (outcome: ShopOutcome) => void {
    const index = this.calls.length
    const pending: ShopCall = { ...call, invoked: this.#now(), returned: null, outcome: null }
    this.calls.push(pending)
    return outcome => {
      this.calls[index] = { ...pending, returned: this.#now(), outcome }
      if ('order' in outcome) this.highestOrderNumber = Math.max(this.highestOrderNumber, outcome.order?.number ?? 0)
    }
  }
}
