import { type CatalogChange, type Clock, rethrowUnexpected, sleep, type Timer } from '@bazaar/contract'
import type { ChangeFeedListener } from '../products/change-feed.ts'
import { formatProductEvent, MissedEventLoader, type MissedEventLoaderDeps } from './missed-events.ts'

/** How many subscribers `GET /events` can have at once. Each event is written to every subscriber. */
export const maxEventSubscribers = 256

/** How many bytes a client may leave unread before it is disconnected. Browsers then reconnect and catch up. */
export const maxSubscriberBufferBytes = 256 * 1024

/** How often event streams get a heartbeat, which keeps proxies from closing them and reveals dead clients. */
export const eventStreamHeartbeatMs = 10_000

/** Product changes are sent to clients at most this often. Clients need only the latest state, not every step. */
const broadcastIntervalMs = 200

/** The byte limit for one broadcast, summed over all subscribers. Further events wait for the next broadcast. */
const maxBroadcastBytes = 1.6 * 1024 * 1024

/** The typical size of a product event, for estimating whether all pending changes fit in one broadcast. */
const typicalEventLength = 128

/** Values for `#subscribers`: a subscriber gets no live changes while it catches up, and a new one gets them all. */
const noLiveChanges = Number.POSITIVE_INFINITY
const allLiveChanges = 0

/** A product with changes that haven't been broadcast yet. */
interface PendingChange {
  /** The log index of the first unsent change. */
  firstIndex: number
  latest: CatalogChange
}

export interface EventSink {
  write(text: string | Uint8Array): boolean
  destroy(): void
  readonly writableLength: number
  once(event: 'drain' | 'close', listener: () => void): unknown
  off(event: 'drain' | 'close', listener: () => void): unknown
}

export interface EventBroadcasterDeps extends MissedEventLoaderDeps {
  readonly clock: Clock
}

/** Sends product changes, except those of drafts, as server-sent events. A subscriber can resume from its last ID. */
export class EventBroadcaster implements ChangeFeedListener {
  readonly #deps: EventBroadcasterDeps
  readonly #missedEvents: MissedEventLoader
  /** For each subscriber, the log index up to which it has all changes. */
  readonly #subscribers = new Map<EventSink, number>()
  /** The unsent changes by product name, oldest first. */
  readonly #pendingChanges = new Map<string, PendingChange>()
  #latestIndex = 0
  /** Changes up to this log index have been broadcast or skipped, so a new subscriber has to fetch them. */
  #broadcastIndex = 0
  /** Subscribers have been told of the products that were published or became drafts up to this log index. */
  #draftIndex = 0
  #timer: Timer | null = null
  #isClosed = false

  constructor(deps: EventBroadcasterDeps) {
    this.#deps = deps
    this.#missedEvents = new MissedEventLoader(deps)
  }

  get subscriberCount(): number {
    return this.#subscribers.size
  }

  /**
   * Adds a subscriber and sends it the changes after log index `after`, if given. Throws if no catalog responds.
   * `isNew` means that the client knows no product yet. One that starts over after a restore isn't new.
   */
  async subscribe(sink: EventSink, after: number | null = null, isNew = false): Promise<void> {
    if (this.#isClosed) return sink.destroy()

    // Changes aren't queued while nobody is subscribed, so the first subscriber has to fetch them.
    if (this.#subscribers.size === 0) this.#skipBroadcastsTo(this.#latestIndex)

    sink.write('retry: 1000\n\n')
    if (after === null) {
      this.#subscribers.set(sink, allLiveChanges)
      sink.write(`id: ${this.#deps.positions.toPosition(this.#latestIndex)}\n\n`)
      return
    }

    await this.#catchUp(sink, after, isNew)
  }

  async #catchUp(sink: EventSink, after: number, isNew = false): Promise<void> {
    this.#subscribers.set(sink, noLiveChanges)

    let sentIndex = after
    while (this.#subscribers.has(sink)) {
      const { index, chunks } = await this.#missedEvents.load(sentIndex, this.#latestIndex, isNew)
      for (const { bytes } of chunks) {
        if (!this.#subscribers.has(sink)) return
        if (!sink.write(bytes)) await waitForDrain(sink)
      }

      // The subscriber has caught up, unless newer changes were broadcast or skipped. In that case, query again.
      if (index >= this.#broadcastIndex && this.#subscribers.has(sink)) {
        this.#subscribers.set(sink, index)
        return
      }

      if (index === sentIndex) await sleep(this.#deps.clock, broadcastIntervalMs)
      sentIndex = index
    }
  }

  /** Leaves the changes up to `index` for subscribers to fetch. Queued changes are dropped, as they may be outdated. */
  #skipBroadcastsTo(index: number): void {
    this.#pendingChanges.clear()
    this.#latestIndex = index
    this.#broadcastIndex = index
    this.#draftIndex = index
  }

  unsubscribe(sink: EventSink): void {
    this.#subscribers.delete(sink)
  }

  publish(type: 'class' | 'cluster' | 'count', data: unknown): void {
    if (this.#subscribers.size > 0) this.#write(`event: ${type}\ndata: ${JSON.stringify(data)}\n\n`)
  }

  sendHeartbeat(): void {
    this.#write(':\n\n')
  }

  /** Closes all streams, because an open stream would block the frontend's shutdown. */
  close(): void {
    this.#isClosed = true
    if (this.#timer !== null) this.#deps.clock.clearTimer(this.#timer)
    this.#timer = null

    for (const sink of this.#subscribers.keys()) sink.destroy()
    this.#subscribers.clear()
  }

  /** Handles the change feed's first message, and fetches the changes that were missed while the feed was down. */
  onFeedConnected(first: CatalogChange): void {
    if (first.index <= this.#latestIndex) return
    this.#missedEvents.noteRemoval()

    const [oldestUnsent] = this.#pendingChanges.values()
    const sentIndex = oldestUnsent === undefined ? this.#latestIndex : oldestUnsent.firstIndex - 1
    this.#skipBroadcastsTo(first.index)

    for (const [sink, caughtUpIndex] of this.#subscribers) {
      const after = Math.max(sentIndex, caughtUpIndex)
      if (after === 0 || after >= first.index) continue

      // If no catalog responds, the stream ends, so that the client resumes from its last event.
      this.#catchUp(sink, after).catch(error => {
        sink.destroy()
        rethrowUnexpected(error)
      })
    }
  }

  onChange(change: CatalogChange): void {
    if (change.index > this.#latestIndex) this.#latestIndex = change.index

    const { name, price } = change
    if (name !== undefined && price === undefined) this.#missedEvents.noteRemoval()
    if (this.#subscribers.size === 0) return

    if (name === undefined) this.#queueDraftChanges(change.index)
    else if (!this.#deps.getDrafts().has(name)) this.#queue(name, change)
  }

  /**
   * Queues the events for products that were published or became drafts. It runs at the feed's heartbeats, and not when
   * a record changes: the records may be ahead of the feed, and a client that resumed from such an event's ID would
   * miss the product changes before it.
   */
  #queueDraftChanges(upTo: number): void {
    const after = this.#draftIndex
    if (upTo <= after) return
    this.#draftIndex = upTo

    const queueAll = (changes: CatalogChange[]) => {
      if (this.#subscribers.size > 0) for (const change of changes) this.#queue(change.name as string, change)
    }

    // If no catalog responds, the streams end, so that the clients resume from their last event.
    const endStreams = (error: unknown) => {
      for (const sink of this.#subscribers.keys()) sink.destroy()
      rethrowUnexpected(error)
    }

    this.#deps.getDrafts().listChanges(after, upTo).then(queueAll, endStreams)
  }

  #queue(name: string, change: CatalogChange): void {
    const pending = this.#pendingChanges.get(name)
    if (pending === undefined) this.#pendingChanges.set(name, { firstIndex: change.index, latest: change })
    else if (change.index >= pending.latest.index) pending.latest = change

    this.#timer ??= this.#deps.clock.setTimer(() => this.#broadcastChanges(), 0)
  }

  onFeedDisconnected(): void {}

  #broadcastChanges(): void {
    const maxLength = maxBroadcastBytes / this.#subscribers.size
    const fitsInOneBroadcast = this.#pendingChanges.size * typicalEventLength <= maxLength
    const text = fitsInOneBroadcast ? this.#takeAllEvents() : this.#takeOldestEvents(maxLength)

    // Throttle the events: changes that arrive from now on wait until this timer fires.
    this.#timer = this.#deps.clock.setTimer(() => {
      this.#timer = null
      if (this.#pendingChanges.size > 0) this.#broadcastChanges()
    }, broadcastIntervalMs)

    this.#broadcastIndex = this.#latestIndex
    this.#write(Buffer.from(text), this.#latestIndex)
  }

  #takeAllEvents(): string {
    const changes = [...this.#pendingChanges.values()].map(({ latest }) => latest).sort((a, b) => a.index - b.index)
    this.#pendingChanges.clear()

    let text = ''
    for (const change of changes) text += formatProductEvent(change, this.#deps.positions.toPosition(change.index))
    return text
  }

  /**
   * Takes the changes that have waited longest. Each event's ID is that of the product's first unsent change, so a
   * client that resumes from it doesn't skip the products that are still waiting.
   */
  #takeOldestEvents(maxLength: number): string {
    let text = ''
    for (const [name, { firstIndex, latest }] of this.#pendingChanges) {
      text += formatProductEvent(latest, this.#deps.positions.toPosition(firstIndex))
      this.#pendingChanges.delete(name)
      if (text.length > maxLength) break
    }

    return text
  }

  /** Writes to all subscribers. With `index`, it skips those that already have the changes up to that log index. */
  #write(text: string | Uint8Array, index?: number): void {
    for (const [sink, caughtUpIndex] of this.#subscribers) {
      if (index !== undefined && caughtUpIndex >= index) continue

      if (sink.writableLength <= maxSubscriberBufferBytes) {
        sink.write(text)
      } else {
        sink.destroy()
        this.#subscribers.delete(sink)
      }
    }
  }
}

function waitForDrain(sink: EventSink): Promise<void> {
  return new Promise(resolve => {
    const finish = () => {
      sink.off('drain', finish)
      sink.off('close', finish)
      resolve()
    }

    sink.once('drain', finish)
    sink.once('close', finish)
  })
}
