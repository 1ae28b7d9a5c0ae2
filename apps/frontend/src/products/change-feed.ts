import type { CatalogClient } from '@bazaar/client'
import { type CatalogChange, type Clock, rethrowUnexpected, sleep } from '@bazaar/contract'

/** How long to wait before connecting to the next catalog after a change stream has ended. */
const feedPauseMs = 50

/** Receives a catalog's stream of product changes. `feedUp` gets the first line of each connection, `feed` the later ones. */
export interface ChangeFeedListener {
  onFeedConnected(first: CatalogChange): void
  onChange(change: CatalogChange): void
  onFeedDisconnected(): void
}

type ChangeSource = Pick<CatalogClient, 'changes'>

export interface ChangeFeedConsumerDeps {
  catalogs: readonly ChangeSource[]
  clock: Clock
  listeners: readonly ChangeFeedListener[]
  feedTimeoutMs: number
  signal: AbortSignal
  /** True while this machine cannot reach the shop's other machines. The change stream is then treated as down. */
  isPartitioned?: () => boolean
}

/** Follows the changes that a catalog reports. When the connection breaks, it goes on with the next catalog. */
export async function consumeChangeFeed({
  catalogs,
  clock,
  listeners,
  feedTimeoutMs,
  signal,
  isPartitioned,
}: ChangeFeedConsumerDeps): Promise<void> {
  for (let attempt = 0; !signal.aborted; attempt++) {
    let up = false
    try {
      const catalog = catalogs[attempt % catalogs.length] as ChangeSource
      for await (const changes of catalog.changes({ idleMs: feedTimeoutMs, signal })) {
        if (isPartitioned?.()) break
        for (const change of changes) {
          for (const listener of listeners) up ? listener.onChange(change) : listener.onFeedConnected(change)
          up = true
        }
      }
    } catch (error) {
      if (!signal.aborted) rethrowUnexpected(error)
    } finally {
      for (const listener of listeners) listener.onFeedDisconnected()
    }

    await sleep(clock, feedPauseMs, signal)
  }
}
