import { type CatalogChange, CoalescedCall, type PositionMap, type ReadResult } from '@bazaar/contract'
import type { Drafts } from '../products/drafts.ts'

/**
 * If a reconnecting client has missed at most this many log entries, only the products changed since then are fetched.
 * Clients that are further behind are all served from one cached snapshot of all products.
 */
const maxIncrementalEntries = 2000

/** The size of the chunks in which missed events are written, in characters. */
const chunkLength = 64 * 1024

export interface MissedEventLoaderDeps {
  /** Returns the current state of all products that have changed after a log index. */
  readonly changedSince: (index: number) => Promise<ReadResult<CatalogChange[]>>
  /** Converts a log index into the event ID that clients get. */
  readonly positions: PositionMap
  /** The products that these clients must not see. */
  readonly getDrafts: () => Drafts
  /** Whether a new client gets only the active products. */
  readonly hidesInactive?: boolean
}

interface EventChunk {
  bytes: Buffer
  /** The log index of the chunk's last event. */
  lastIndex: number
}

/** The events that a client has missed, up to log index `index`. */
interface MissedEvents {
  readonly index: number
  readonly chunks: EventChunk[]
  /** The chunks without the inactive products, for new clients. Undefined if that leaves nothing out. */
  readonly firstChunks?: EventChunk[] | undefined
  /** The drafts' `changedAtIndex` when they were left out. */
  readonly draftIndex: number
}

/** Fetches the events that clients have missed. Results are shared, since all clients reconnect after a restart. */
export class MissedEventLoader {
  readonly #deps: MissedEventLoaderDeps
  readonly #pendingFetches = new Map<number, Promise<MissedEvents>>()
  readonly #draftLoader = new CoalescedCall(() => this.#loadDraftChunks())
  #snapshot: MissedEvents | null = null
  /**
   * The events for all products that were published or became drafts. A frontend that has just started doesn't know
   * which those are, so it includes every listed product. A product's state here may be stale, but the client gets its
   * newer events afterward.
   */
  #draftEvents: Omit<MissedEvents, 'index'> | null = null

  constructor(deps: MissedEventLoaderDeps) {
    this.#deps = deps
  }

  /** Returns the events after log index `after`. `latestIndex` is the latest log index that the frontend knows. */
  async load(after: number, latestIndex: number, isNew = false): Promise<MissedEvents> {
    const { getDrafts, positions } = this.#deps
    const missed = await this.#loadProductChanges(after, latestIndex, isNew)

    // A client that starts from the beginning gets every public product, and must not learn a draft's name.
    if (after === 0 || getDrafts().changedAtIndex <= after) return missed

    // The shared events have no IDs, so repeat the client's last ID. If the connection drops while they're being sent,
    // the client resumes from that ID.
    const lastId = { bytes: Buffer.from(`id: ${positions.toPosition(after)}\n\n`), lastIndex: after }
    const draftChunks = (await this.#draftLoader.run()).filter(({ lastIndex }) => lastIndex > after)
    return { ...missed, chunks: [lastId, ...draftChunks, ...missed.chunks] }
  }

  /** Call this when a product may have become inactive. The snapshot would go on naming it to new clients. */
  noteRemoval(): void {
    if (this.#deps.hidesInactive) this.#snapshot = null
  }

  async #loadDraftChunks(): Promise<EventChunk[]> {
    const drafts = this.#deps.getDrafts()
    const draftIndex = drafts.changedAtIndex
    if (this.#draftEvents?.draftIndex === draftIndex) return this.#draftEvents.chunks

    // A chunk has the events of only one log entry, so that a client gets none that it has already seen.
    const changes = await drafts.listChanges(0, draftIndex)
    const chunks: EventChunk[] = []
    for (const entryChanges of Map.groupBy(changes, ({ index }) => index).values()) {
      chunks.push(...(await formatChunks(entryChanges, formatEventWithoutId)))
    }

    this.#draftEvents = { chunks, draftIndex }
    return chunks
  }

  async #loadProductChanges(after: number, latestIndex: number, isNew: boolean): Promise<MissedEvents> {
    if (after > 0 && latestIndex - after <= maxIncrementalEntries) return this.#fetchShared(after)

    if (this.#snapshot?.draftIndex !== this.#deps.getDrafts().changedAtIndex) this.#snapshot = null
    if (this.#snapshot === null || latestIndex - this.#snapshot.index > maxIncrementalEntries) {
      this.#snapshot = await this.#fetchShared(0)
    }

    const { chunks, firstChunks = chunks } = this.#snapshot
    return {
      ...this.#snapshot,
      chunks: isNew && after === 0 ? firstChunks : chunks.filter(({ lastIndex }) => lastIndex > after),
    }
  }

  #fetchShared(after: number): Promise<MissedEvents> {
    return this.#pendingFetches.getOrInsertComputed(after, () =>
      this.#fetch(after).finally(() => this.#pendingFetches.delete(after)),
    )
  }

  async #fetch(after: number): Promise<MissedEvents> {
    const { changedSince, positions, getDrafts, hidesInactive } = this.#deps
    const { index, data } = await changedSince(after)

    const drafts = getDrafts()
    const draftIndex = drafts.changedAtIndex
    const changes = data.filter(({ name = '' }) => !drafts.has(name))
    const format = (change: CatalogChange) => formatProductEvent(change, positions.toPosition(change.index))
    const chunks = await formatChunks(changes, format)

    const active = after === 0 && hidesInactive ? changes.filter(({ price }) => price !== undefined) : changes
    const firstChunks = active.length < changes.length ? await formatChunks(active, format) : undefined
    return { index, chunks, firstChunks, draftIndex }
  }
}

async function formatChunks(
  changes: readonly CatalogChange[],
  formatEvent: (change: CatalogChange) => string,
): Promise<EventChunk[]> {
  const chunks: EventChunk[] = []
  let text = ''

  for (const [changeIndex, change] of changes.entries()) {
    text += formatEvent(change)
    const isLast = changeIndex === changes.length - 1
    if (text.length < chunkLength && !isLast) continue

    chunks.push({ bytes: Buffer.from(text), lastIndex: change.index })
    text = ''

    // Let other requests run in between.
    if (!isLast) await new Promise(setImmediate)
  }

  return chunks
}

/** Formats a server-sent event. `id` is the position that a client resumes from if it reconnects. */
export function formatProductEvent(change: CatalogChange, id: number): string {
  return `id: ${id}\n${formatEventWithoutId(change)}`
}

function formatEventWithoutId({ name, index, ...state }: CatalogChange): string {
  return `event: product\ndata: ${JSON.stringify({ name, index, ...state })}\n\n`
}
