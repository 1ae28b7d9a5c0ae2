import type { ApiPath, RouteResponse, StockPoll } from '@bazaar/contract'
import { abortAfter, catchApiError, requestWithRetry, toRelativeUrl } from '../../shared/api.ts'
import { storefrontInfo, storeState, storeTime } from './store-info.ts'

/** How often stock is polled in an open store, and in one that takes no orders. A hidden tab doesn't poll. */
const pollIntervalsMs = { open: 4_000, closed: 15_000 }

/** How long a poll waits for its response. The next poll takes its place. */
const pollTimeoutMs = 15_000

/** A `Date` header has whole seconds, so smaller differences between the clocks are noise. */
const clockToleranceMs = 1500

let clockOffsetMs = 0

/** Sends a GET without a token, so even the owner sees what customers see. */
export const getAnonymously = <Path extends string>(path: ApiPath<'GET', Path>): Promise<RouteResponse<'GET', Path>> =>
  requestWithRetry<'GET', Path>('GET', path, { authToken: null })

export async function reloadStorefrontInfo(): Promise<void> {
  const { data } = await getAnonymously('/store')
  const { logo, header, guarantee, photoFit, showsName, appearance } = storefrontInfo.value

  // Changing the images or the look would move the page under the visitor, and its styles are for one appearance.
  storefrontInfo.value = { ...storefrontInfo.value, ...data, logo, header, guarantee, photoFit, showsName, appearance }
  clockOffsetMs = data.now - Date.now()
}

/** Keeps `storeTime` current, for the launch countdown. */
export function startStoreClock(): void {
  const tick = () => {
    storeTime.value = Date.now() + clockOffsetMs
  }

  tick()
  setInterval(tick, 1000)
}

/** Calls `poll` now, every few seconds, and when the tab is shown again. Returns a function that stops it. */
export function pollWhileVisible(poll: () => Promise<unknown>): () => void {
  let isStopped = false
  let wake = () => {}
  const onVisibilityChange = () => wake()
  document.addEventListener('visibilitychange', onVisibilityChange)

  const loop = async () => {
    while (!isStopped) {
      // After an error, the page keeps its old data until the next poll.
      if (!document.hidden) await catchApiError(poll)

      await new Promise<void>(resolve => {
        wake = resolve
        const intervalMs = storeState.value === 'open' ? pollIntervalsMs.open : pollIntervalsMs.closed
        // Without jitter, 2,000 pages that were opened together would always poll together.
        setTimeout(resolve, intervalMs * (0.5 + Math.random()))
      })
    }
  }

  void loop()
  return () => {
    isStopped = true
    document.removeEventListener('visibilitychange', onVisibilityChange)
  }
}

/** Polls the stock with its ETag, and calls `onChange` with each new response. Returns a function that stops it. */
export function watchStock(query: URLSearchParams, onChange: (poll: StockPoll) => void): () => void {
  let etag: string | null = null
  let reported: Pick<StockPoll, 'state' | 'opens'> = { state: storefrontInfo.value.state }

  return pollWhileVisible(async () => {
    const headers: Record<string, string> = etag === null ? {} : { 'if-none-match': etag }
    const request = fetch(toRelativeUrl(`/store/stock?${query}`), {
      headers,
      signal: abortAfter(pollTimeoutMs).signal,
    })
    const response = await request.catch(() => null)
    if (response === null) return

    const offsetMs = Date.parse(response.headers.get('date') ?? '') - Date.now()
    if (Math.abs(offsetMs - clockOffsetMs) > clockToleranceMs) clockOffsetMs = offsetMs

    const body: RouteResponse<'GET', '/store/stock'> | null = response.ok
      ? await response.json().catch(() => null)
      : null
    if (body !== null) {
      etag = response.headers.get('etag')
      reported = body.data
      onChange(body.data)
    }

    const isLaunchMoved = reported.opens !== undefined && reported.opens !== storefrontInfo.value.opens
    if (reported.state !== storeState.value || isLaunchMoved) await reloadStorefrontInfo()
  })
}
