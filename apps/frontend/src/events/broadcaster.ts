import {
  type CatalogChange,
  type Clock,
  type PositionMap,
  type ReadResult,
  rethrowUnexpected,
  sleep,
  type Timer,
} from '@bazaar/contract'
import type { ChangeFeedListener } from '../products/change-feed.ts'

/** How many readers `GET /events` may have at once. Each event is written to every reader. */
export const maxEventSubscribers = 256

/** How many bytes a client may leave unread before it is disconnected. Browsers then reconnect and catch up. */
export const maxSubscriberBufferBytes = 256 * 1024

/** How often event streams get a heartbeat, which keeps proxies from closing them and reveals dead clients. */
export const eventStreamHeartbeatMs = 10_000

/** Product changes are sent to clients at most this often. Clients need only the latest state, not every step. */
const publishMs = 200

/** The byte limit for one broadcast: size of the events times number of clients. Further events wait for the next broadcast. */
const publishBytesMax = 1.6 * 1024 * 1024

const eventLength = 128

/** A product whose changes have not been sent yet: the log index of the first unsent change, and the latest change. */
interface Untold {
  since: number
  latest: CatalogChange
}

export interface EventSink {
  write(text: string | Uint8Array): boolean
  destroy(): void
  readonly writableLength: number
  once(event: 'drain' | 'close', listener: () => void): unknown
}

export interface EventBroadcasterDeps {
  readonly clock: Clock
  /** All products that have changed after a log index, in their current state. */
  readonly changedSince: (index: number) => Promise<ReadResult<CatalogChange[]>>
  /** Converts a log index into the event id that clients get. */
  readonly positions: PositionMap
}

/** Sends product changes to all subscribers as server-sent events. A subscriber can resume after its last event id. */
export class EventBroadcaster implements ChangeFeedListener {
  readonly #parts: EventBroadcasterDeps
  readonly #missed: MissedEvents
  /** For each subscriber, the log index up to which it has all changes. */
  readonly #sinks = new Map<EventSink, number>()
  /** The unsent changes by product name, oldest first. */
  readonly #changed = new Map<string, Untold>()
  #index = 0
  #toldIndex = 0
  #timer: Timer | null = null
  #isClosed = false

  constructor(parts: EventBroadcasterDeps) {
    this.#parts = parts
    this.#missed = new MissedEvents(parts)
  }

  get positions(): PositionMap {
    return this.#parts.positions
  }

  get subscriberCount(): number {
    return this.#sinks.size
  }

  /** Adds a subscriber and sends it the changes after the log index `after`, if given. Throws if no catalog answers. */
  async subscribe(sink: EventSink, after: number | null = null): Promise<void> {
    if (this.#isClosed) return sink.destroy()

    // A subscriber gets live changes only above this log index, so Infinity means none until it has caught up.
    this.#sinks.set(sink, Number.POSITIVE_INFINITY)
    sink.write('retry: 1000\n\n')
    if (after === null) {
      this.#sinks.set(sink, 0)
      sink.write(`id: ${this.#parts.positions.toPosition(this.#index)}\n\n`)
      return
    }

    for (let known = after; this.#sinks.has(sink); ) {
      const { index, texts } = await this.#missed.since(known, this.#index)
      for (const { bytes } of texts) {
        if (!this.#sinks.has(sink)) return
        if (!sink.write(bytes)) await drained(sink)
      }

      // The subscriber has caught up unless newer events were broadcast in the meantime. In that case, query again.
      if (index >= this.#toldIndex && this.#sinks.has(sink)) return void this.#sinks.set(sink, index)

      if (index === known) await sleep(this.#parts.clock, publishMs)
      known = index
    }
  }

  unsubscribe(sink: EventSink): void {
    this.#sinks.delete(sink)
  }

  publish(type: 'class' | 'cluster', data: unknown): void {
    if (this.#sinks.size > 0) this.#write(`event: ${type}\ndata: ${JSON.stringify(data)}\n\n`)
  }

  sendHeartbeat(): void {
    this.#write(':\n\n')
  }

  /** Closes all streams, because an open stream would block the front-end's shutdown. */
  close(): void {
    this.#isClosed = true
    if (this.#timer !== null) this.#parts.clock.clearTimer(this.#timer)
    this.#timer = null
    for (const sink of this.#sinks.keys()) sink.destroy()
    this.#sinks.clear()
  }

  /** Called when the change feed from a catalog service connects, with its first message. Fetches the missed changes. */
  onFeedConnected(first: CatalogChange): void {
    const last = this.#index
    this.onChange(first)
    if (last === 0 || last >= first.index || this.#sinks.size === 0) return

    void this.#parts.changedSince(last).then(({ data }) => {
      for (const change of data) this.onChange(change)
    }, rethrowUnexpected)
  }

  onChange(change: CatalogChange): void {
    if (change.index > this.#index) this.#index = change.index
    const { name } = change
    if (name === undefined || this.#sinks.size === 0) return

    const untold = this.#changed.get(name)
    if (untold === undefined) this.#changed.set(name, { since: change.index, latest: change })
    else if (change.index >= untold.latest.index) untold.latest = change

    this.#timer ??= this.#parts.clock.setTimer(() => this.#tell(), 0)
  }

  onFeedDisconnected(): void {}

  #tell(): void {
    const lengthMax = publishBytesMax / this.#sinks.size
    const { positions } = this.#parts
    let text = ''

    if (this.#changed.size * eventLength <= lengthMax) {
      const changes = [...this.#changed.values()].map(({ latest }) => latest)
      for (const change of changes.sort((one, other) => one.index - other.index)) {
        text += eventOf(change, positions.toPosition(change.index))
      }

      this.#changed.clear()
    } else {
      for (const [name, { since, latest }] of this.#changed) {
        text += eventOf(latest, positions.toPosition(since))
        this.#changed.delete(name)
        if (text.length > lengthMax) break
      }
    }

    // Throttles the events: changes that arrive from now on wait until this timer fires.
    this.#timer = this.#parts.clock.setTimer(() => {
      this.#timer = null
      if (this.#changed.size > 0) this.#tell()
    }, publishMs)
    this.#toldIndex = this.#index
    this.#write(Buffer.from(text), this.#index)
  }

  /** Writes to all subscribers, except those that already have the changes up to `index`. */
  #write(text: string | Uint8Array, index = Number.POSITIVE_INFINITY): void {
    for (const [sink, known] of this.#sinks) {
      if (known >= index && index !== Number.POSITIVE_INFINITY) continue
      if (sink.writableLength <= maxSubscriberBufferBytes) {
        sink.write(text)
      } else {
        sink.destroy()
        this.#sinks.delete(sink)
      }
    }
  }
}

function drained(sink: EventSink): Promise<void> {
  return new Promise(resolve => {
    sink.once('drain', resolve)
    sink.once('close', resolve)
  })
}

/**
 * If a reconnecting client has missed at most this many log entries, only the products changed since then are fetched.
 * Clients that are further behind are all served from one cached list of all products.
 */
const nearEntriesMax = 2000

/** The size of the chunks in which missed events are written, in characters. */
const textLengthMax = 64 * 1024

/** The events that a client has missed, up to log index `index`, in chunks. A chunk's `last` is the index of its final event. */
interface Missed {
  readonly index: number
  readonly texts: { bytes: Buffer; last: number }[]
}

/** Fetches the events that clients have missed. Results are shared, because all clients reconnect at once after a restart. */
class MissedEvents {
  readonly #parts: EventBroadcasterDeps
  #list: Missed | null = null
  readonly #asked = new Map<number, Promise<Missed>>()

  constructor(parts: EventBroadcasterDeps) {
    this.#parts = parts
  }

  /** Returns the events after the log index `after`. `newest` is the latest log index that the front-end knows. */
  async since(after: number, newest: number): Promise<Missed> {
    if (after > 0 && newest - after <= nearEntriesMax) return this.#ask(after)
    if (this.#list === null || newest - this.#list.index > nearEntriesMax) this.#list = await this.#ask(0)
    const { index, texts } = this.#list
    return { index, texts: texts.filter(({ last }) => last > after) }
  }

  #ask(after: number): Promise<Missed> {
    const asked = this.#asked.get(after) ?? this.#read(after).finally(() => this.#asked.delete(after))
    this.#asked.set(after, asked)
    return asked
  }

  async #read(after: number): Promise<Missed> {
    const { changedSince, positions } = this.#parts
    const { index, data } = await changedSince(after)
    const texts: Missed['texts'] = []
    let text = ''

    for (const [at, change] of data.entries()) {
      text += eventOf(change, positions.toPosition(change.index))
      if (text.length < textLengthMax && at < data.length - 1) continue

      texts.push({ bytes: Buffer.from(text), last: change.index })
      text = ''

      // Lets other requests run in between.
      await new Promise(setImmediate)
    }

    return { index, texts }
  }
}

/** Formats a server-sent event. `id` is the log index after which a client resumes if it reconnects. */
function eventOf({ name, index, ...state }: CatalogChange, id: number): string {
  return `id: ${id}\nevent: product\ndata: ${JSON.stringify({ name, index, ...state })}\n\n`
}
