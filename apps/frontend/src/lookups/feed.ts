import type { CatalogClient } from '@bazaar/client'
import { type Change, type Clock, expectFailure, sleep } from '@bazaar/contract'

/** How long to wait before connecting to the next catalog after a change stream has ended. */
const feedPauseMs = 50

/** Receives a catalog's stream of product changes. `feedUp` gets the first line of each connection, `feed` the later ones. */
export interface FeedListener {
  feedUp(first: Change): void
  feed(change: Change): void
  feedDown(): void
}

type ChangeSource = Pick<CatalogClient, 'changes'>

export interface FeedParts {
  catalogs: readonly ChangeSource[]
  clock: Clock
  listeners: readonly FeedListener[]
  feedTimeoutMs: number
  signal: AbortSignal
  /** True while this machine cannot reach the shop's other machines. The change stream is then treated as down. */
  isCutOff?: () => boolean
}

/** Follows the changes that a catalog reports. When the connection breaks, it goes on with the next catalog. */
export async function followChanges({
  catalogs,
  clock,
  listeners,
  feedTimeoutMs,
  signal,
  isCutOff,
}: FeedParts): Promise<void> {
  for (let attempt = 0; !signal.aborted; attempt++) {
    let up = false
    try {
      const catalog = catalogs[attempt % catalogs.length] as ChangeSource
      for await (const changes of catalog.changes({ idleMs: feedTimeoutMs, signal })) {
        if (isCutOff?.()) break
        for (const change of changes) {
          for (const listener of listeners) up ? listener.feed(change) : listener.feedUp(change)
          up = true
        }
      }
    } catch (error) {
      if (!signal.aborted) expectFailure(error)
    } finally {
      for (const listener of listeners) listener.feedDown()
    }

    await sleep(clock, feedPauseMs, signal)
  }
}
