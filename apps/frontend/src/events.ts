import { type Change, type Clock, expectFailure, type Positions, type Reading, sleep, type Timer } from '@bazaar/contract'
import type { FeedListener } from './lookups/feed.ts'

/** How many readers `GET /events` may have at once. Each event is written to every reader. */
export const subscribersMax = 256
/** How many bytes a reader may leave unread before it is cut off. Browsers then connect again, and get what they have missed. */
export const unreadBytesMax = 256 * 1024
/** How often readers get an empty comment. Otherwise, proxies would close quiet streams, and dead readers would stay unnoticed. */
export const heartbeatMs = 10_000
/** The shortest time between two deliveries of changes to the readers. Readers need the latest state, and not every step. */
const publishMs = 200
/** How many bytes of changes are sent at a time, for all readers together. If there are more, the rest follows later. */
const publishBytesMax = 1.6 * 1024 * 1024

const eventLength = 128

/** A changed product that readers have not heard of: its newest state, and the index of the first change that they missed. */
interface Untold {
  since: number
  latest: Change
}

export interface EventSink {
  write(text: string | Uint8Array): boolean
  destroy(): void
  readonly writableLength: number
  once(event: 'drain' | 'close', listener: () => void): unknown
}

export interface EventsParts {
  readonly clock: Clock
  /** All products that have changed after a log index, in their current state. */
  readonly changedSince: (index: number) => Promise<Reading<Change[]>>
  /** Turns the index of a log entry into its position, which readers get as the id of an event. */
  readonly positions: Positions
}

/** Sends changes of products to all readers (server-sent events). With the id of an event, a reader can go on after it. */
export class Events implements FeedListener {
  readonly #parts: EventsParts
  readonly #missed: MissedEvents
  /** Each reader, and the log index up to which it knows every change. */
  readonly #sinks = new Map<EventSink, number>()
  /** The changes that no reader has heard of yet, the oldest first. */
  readonly #changed = new Map<string, Untold>()
  #index = 0
  #toldIndex = 0
  #timer: Timer | null = null
  #isClosed = false

  constructor(parts: EventsParts) {
    this.#parts = parts
    this.#missed = new MissedEvents(parts)
  }

  get positions(): Positions {
    return this.#parts.positions
  }

  get subscribers(): number {
    return this.#sinks.size
  }

  /** Adds a reader. `after` is the last log index that it knows, or null. Throws if no catalog can tell what the reader has missed. */
  async subscribe(sink: EventSink, after: number | null = null): Promise<void> {
    if (this.#isClosed) return sink.destroy()
    // Until the catalog answers, the reader gets no new events, because the answer will include them.
    this.#sinks.set(sink, Number.POSITIVE_INFINITY)
    sink.write('retry: 1000\n\n')
    if (after === null) {
      this.#sinks.set(sink, 0)
      sink.write(`id: ${this.#parts.positions.of(this.#index)}\n\n`)
      return
    }
    for (let known = after; this.#sinks.has(sink); ) {
      const { index, texts } = await this.#missed.since(known, this.#index)
      for (const { bytes } of texts) {
        if (!this.#sinks.has(sink)) return
        if (!sink.write(bytes)) await drained(sink)
      }
      // If the other readers got newer events in the meantime, the catalog is asked again, because this reader did not get them.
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

  heartbeat(): void {
    this.#write(':\n\n')
  }

  /** Ends all streams. A stream without an end would keep the front-end from stopping. */
  close(): void {
    this.#isClosed = true
    if (this.#timer !== null) this.#parts.clock.clearTimer(this.#timer)
    this.#timer = null
    for (const sink of this.#sinks.keys()) sink.destroy()
    this.#sinks.clear()
  }

  /** A catalog begins to report changes, from `first` on. The changes between the last connection and this one are asked for. */
  feedUp(first: Change): void {
    const last = this.#index
    this.feed(first)
    if (last === 0 || last >= first.index || this.#sinks.size === 0) return
    void this.#parts.changedSince(last).then(({ data }) => {
      for (const change of data) this.feed(change)
    }, expectFailure)
  }

  feed(change: Change): void {
    if (change.index > this.#index) this.#index = change.index
    const { name } = change
    if (name === undefined || this.#sinks.size === 0) return
    const untold = this.#changed.get(name)
    if (untold === undefined) this.#changed.set(name, { since: change.index, latest: change })
    else if (change.index >= untold.latest.index) untold.latest = change
    this.#timer ??= this.#parts.clock.setTimer(() => this.#tell(), 0)
  }

  feedDown(): void {}

  #tell(): void {
    const lengthMax = publishBytesMax / this.#sinks.size
    const { positions } = this.#parts
    let text = ''
    if (this.#changed.size * eventLength <= lengthMax) {
      const changes = [...this.#changed.values()].map(({ latest }) => latest)
      for (const change of changes.sort((one, other) => one.index - other.index))
        text += eventOf(change, positions.of(change.index))
      this.#changed.clear()
    } else {
      for (const [name, { since, latest }] of this.#changed) {
        text += eventOf(latest, positions.of(since))
        this.#changed.delete(name)
        if (text.length > lengthMax) break
      }
    }
    // The first change after a quiet time is sent at once. Later ones wait for `publishMs`.
    this.#timer = this.#parts.clock.setTimer(() => {
      this.#timer = null
      if (this.#changed.size > 0) this.#tell()
    }, publishMs)
    this.#toldIndex = this.#index
    this.#write(Buffer.from(text), this.#index)
  }

  /** Writes to all readers, except those that know everything up to this index already. */
  #write(text: string | Uint8Array, index = Number.POSITIVE_INFINITY): void {
    for (const [sink, known] of this.#sinks) {
      if (known >= index && index !== Number.POSITIVE_INFINITY) continue
      if (sink.writableLength <= unreadBytesMax) sink.write(text)
      else {
        sink.destroy()
        this.#sinks.delete(sink)
      }
    }
  }
}

/** Resolves when the reader has read the text, or has left. */
function drained(sink: EventSink): Promise<void> {
  return new Promise(resolve => {
    sink.once('drain', resolve)
    sink.once('close', resolve)
  })
}

/** A reader that has missed fewer log entries than this gets only the changed products. Other readers share the whole list. */
const nearEntriesMax = 2000
/** How many characters are written to a reader at a time. */
const textLengthMax = 64 * 1024

/** The events up to the log index `index`, in pieces. `last` is the index of the last event in a piece. */
interface Missed {
  readonly index: number
  readonly texts: { bytes: Buffer; last: number }[]
}

/** Sends readers what they have missed. After a restart, all readers come at the same time, so they share the same texts. */
class MissedEvents {
  readonly #parts: EventsParts
  #list: Missed | null = null
  readonly #asked = new Map<number, Promise<Missed>>()

  constructor(parts: EventsParts) {
    this.#parts = parts
  }

  /** @param newest the newest log index that the front-end knows */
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
      text += eventOf(change, positions.of(change.index))
      if (text.length < textLengthMax && at < data.length - 1) continue
      texts.push({ bytes: Buffer.from(text), last: change.index })
      text = ''
      // Lets other requests run in between.
      await new Promise(setImmediate)
    }
    return { index, texts }
  }
}

/** @param id a reader that connects again goes on after it, so it must not be above a change that the reader has not heard of */
function eventOf({ name, index, ...state }: Change, id: number): string {
  return `id: ${id}\nevent: product\ndata: ${JSON.stringify({ name, index, ...state })}\n\n`
}
