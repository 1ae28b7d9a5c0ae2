/** Tells the screens when the shop has changed, whoever changed it and on whichever server. */
import { effect, signal } from '@preact/signals'
import { ApiRequestError, delay, requestOnce, startPolling } from '../../shared/api.ts'
import { isSignedIn } from './shop-info.ts'

/** How soon a tab notices a change. */
const changePollIntervalMs = 4000

/** How often a screen compares what it has loaded with the latest poll. This makes no request. */
const compareIntervalMs = 1000

/** Changes when the sales of past days do. */
export const historyRevision = signal<number | null>(null)

/** Rises when practice sales or orders of samples become void, which `historyRevision` doesn't show. */
export const voidedSalesRevision = signal(0)

let logIndex: number | null = null
let knownRestores: number | undefined
let latestPoll: Promise<void> = Promise.resolve()

async function pollChanges(): Promise<void> {
  const response = await requestOnce('GET', '/page/changes')
  if (response instanceof ApiRequestError) return

  // A restore undoes changes and removes orders, so nothing that the page has loaded can be trusted.
  knownRestores ??= response.data.restores
  if (response.data.restores > knownRestores) {
    knownRestores = response.data.restores
    location.reload()
  }

  logIndex = response.data.index
  historyRevision.value = response.data.history
}

effect(() => {
  if (!isSignedIn.value) return

  return startPolling(changePollIntervalMs, () => {
    latestPoll = pollChanges()
    return latestPoll
  })
})

/**
 * Calls `load` now, and again after the log has grown, but at most every `minIntervalMs`. A `load` that throws or
 * returns false is tried again without a change. Returns a function that stops it.
 */
export function reloadOnChange(minIntervalMs: number, load: () => Promise<unknown>): () => void {
  let loadedIndex: number | null | undefined
  let isStopped = false

  const stopPolling = startPolling(compareIntervalMs, async () => {
    // The index has to be known first, or else its arrival would count as a change.
    if (logIndex === null) await latestPoll
    if (isStopped || logIndex === loadedIndex) return

    const index = logIndex
    const [result] = await Promise.allSettled([load(), delay(minIntervalMs)])
    loadedIndex = result.status === 'fulfilled' && result.value !== false ? index : undefined
  })

  return () => {
    isStopped = true
    stopPolling()
  }
}
