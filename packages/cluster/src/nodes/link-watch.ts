import type { Http2Session } from 'node:http2'
import { deadConnectionMs } from '@bazaar/client'
import { maxRoundTripMs, sleep, systemClock } from '@bazaar/contract'

/** The interval between pings. Missed pings reveal a dead leader, so a short interval makes failover fast. */
const pingIntervalMs = 100

/** How many pings in a row a node may miss before it counts as silent. */
const maxMissedPings = 4

/** How many pings in a row may go unanswered or be answered late before the link is closed. */
export const maxUntimelyPings = deadConnectionMs / pingIntervalMs

/**
 * Pings a node, and calls `onChange` whenever it falls silent or answers again. Resolves once the connection closes or
 * counts as dead, which TCP would take minutes to notice. Counting pings leaves out this process's own pauses.
 */
export async function watchLink(
  session: Http2Session,
  signal: AbortSignal,
  onChange: (isAnswering: boolean) => Promise<void>,
): Promise<void> {
  let missedPings = 0
  let untimelyPings = 0
  let isAnswering = true

  while (untimelyPings < maxUntimelyPings && !session.closed && !session.destroyed && !signal.aborted) {
    missedPings += 1
    untimelyPings += 1
    session.ping((error, roundTripMs) => {
      if (error === null) missedPings = 0
      if (error === null && roundTripMs <= maxRoundTripMs) untimelyPings = 0
    })
    await sleep(systemClock, pingIntervalMs, signal)

    if (isAnswering === missedPings < maxMissedPings) continue
    isAnswering = !isAnswering
    await onChange(isAnswering)
  }
}
