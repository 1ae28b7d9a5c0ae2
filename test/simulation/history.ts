import type { LookupOperation, ShopCall, ShopOutcome } from '@bazaar/lab'

/** What the clients asked and saw. Times are the scheduler's, in ms. */
export class History {
  readonly #now: () => number
  readonly calls: ShopCall[] = []
  readonly lookups: LookupOperation[] = []
  /** The highest order number that any client knows of. */
  highestOrderNumber = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** A call begins. It counts as unanswered until the result is called with what the client was told. */
  beginCall(call: Pick<ShopCall, 'client' | 'frontend' | 'request'>): (outcome: ShopOutcome) => void {
    const place = this.calls.length
    const pending: ShopCall = { ...call, invoked: this.#now(), returned: null, outcome: null }
    this.calls.push(pending)
    return outcome => {
      this.calls[place] = { ...pending, returned: this.#now(), outcome }
      if ('order' in outcome) this.highestOrderNumber = Math.max(this.highestOrderNumber, outcome.order?.number ?? 0)
    }
  }
}
