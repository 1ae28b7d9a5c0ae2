import type { CatalogChange, PositionMap } from '@bazaar/contract'
import type { ChangeFeedListener } from '../products/change-feed.ts'
import { type Drafts, noDrafts } from '../products/drafts.ts'
import { EventBroadcaster, type EventBroadcasterDeps, type EventSink } from './broadcaster.ts'

/** Serves the two audiences of `GET /events`: staff, who get every product, and the public, who get no drafts. */
export class EventHub implements ChangeFeedListener {
  readonly positions: PositionMap
  readonly #getDrafts: () => Drafts
  readonly #staff: EventBroadcaster
  readonly #public: EventBroadcaster
  #countIndex = 0

  constructor(deps: EventBroadcasterDeps) {
    this.positions = deps.positions
    this.#getDrafts = deps.getDrafts
    this.#staff = new EventBroadcaster({ ...deps, getDrafts: () => noDrafts })
    this.#public = new EventBroadcaster({ ...deps, hidesInactive: true })
  }

  get subscriberCount(): number {
    return this.#staff.subscriberCount + this.#public.subscriberCount
  }

  /** See `EventBroadcaster.subscribe`. */
  subscribe(
    sink: EventSink,
    after: number | null,
    { isStaff, isNew }: { isStaff: boolean; isNew: boolean },
  ): Promise<void> {
    if (isStaff) return this.#staff.subscribe(sink, after)

    this.#getDrafts().watch()
    return this.#public.subscribe(sink, after, isNew)
  }

  unsubscribe(sink: EventSink): void {
    this.#staff.unsubscribe(sink)
    this.#public.unsubscribe(sink)
  }

  publish(type: 'class' | 'cluster', data: unknown): void {
    this.#staff.publish(type, data)
    this.#public.publish(type, data)
  }

  sendHeartbeat(): void {
    this.#staff.sendHeartbeat()
    this.#public.sendHeartbeat()
  }

  close(): void {
    this.#staff.close()
    this.#public.close()
  }

  onFeedConnected(first: CatalogChange): void {
    this.#staff.onFeedConnected(first)
    this.#public.onFeedConnected(first)
  }

  onChange(change: CatalogChange): void {
    this.#staff.onChange(change)
    this.#public.onChange(change)
    this.#announceCount(change)
  }

  /** A count that finds no difference has no product event, but the admin must fetch the product's new `counts`. */
  #announceCount({ countIndex = 0 }: CatalogChange): void {
    if (countIndex <= this.#countIndex) return

    this.#countIndex = countIndex
    this.#staff.publish('count', { index: countIndex })
  }

  onFeedDisconnected(): void {}
}
