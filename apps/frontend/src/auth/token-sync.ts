import { isDeepStrictEqual } from 'node:util'
import { maxTokens, type RecordWrite, recordPaths } from '@bazaar/contract'
import {
  clearTokenChanges,
  readTokenChanges,
  readTokens,
  replaceTokens,
  type StoredToken,
  type TokenChange,
} from '@bazaar/data-directory'
import type { SharedState } from '../records/shared-state.ts'
import { getTokenKey, mergeTokens, type SharedToken } from './token-merge.ts'

/** How many removed names are remembered. Only a `tokens.json` older than all of them can bring back a token. */
const maxTombstones = maxTokens

/** Keeps a log entry with tokens under about 50 KB. */
const maxWritesPerEntry = 50

/**
 * Keeps the working copy in step with the records. The working copy is this server's `tokens.json`, which can be read
 * and changed even while the records are unavailable.
 */
export class TokenSync {
  readonly #shared: SharedState
  readonly #dataDirectory: string

  constructor(shared: SharedState, dataDirectory: string) {
    this.#shared = shared
    this.#dataDirectory = dataDirectory
  }

  /**
   * Whether tokens that are only in `tokens.json` become records. In a cluster they never do, because an older release
   * may have removed them from just one node.
   */
  get sharesExistingTokens(): boolean {
    const { records, jobs } = this.#shared
    return !records.isEmpty && (!records.isMultiServer || (records.location !== 'cluster' && jobs.isLeaderLocal))
  }

  merge(workingCopy: readonly StoredToken[], changes: readonly TokenChange[]): StoredToken[] {
    return mergeTokens(workingCopy, changes, this.#readRecords()).tokens
  }

  /** Updates the working copy. Needs no quorum. */
  async pull(): Promise<void> {
    const { records } = this.#shared
    if (records.isEmpty && !records.isMultiServer) return

    const changes = await readTokenChanges(this.#dataDirectory)
    const workingCopy = await readTokens(this.#dataDirectory)
    if (isDeepStrictEqual(this.merge(workingCopy, changes), workingCopy)) return

    await replaceTokens(this.#dataDirectory, (tokens, latestChanges) => this.merge(tokens, latestChanges))
  }

  /** Writes this server's changes to the records. Throws what `RecordStore.write` throws. */
  async push(): Promise<void> {
    const { records } = this.#shared
    const changes = await readTokenChanges(this.#dataDirectory)

    if (records.isMultiServer || !records.isEmpty) {
      // A change that seems to have lost is dropped, so it must be compared with current records.
      if (changes.length > 0) await records.refresh()
      const writes = this.#planWrites(await readTokens(this.#dataDirectory), changes)
      while (writes.length > 0) await records.write(writes.splice(0, maxWritesPerEntry))
    }

    if (changes.length > 0) await clearTokenChanges(this.#dataDirectory, changes)
  }

  #planWrites(workingCopy: readonly StoredToken[], changes: readonly TokenChange[]): RecordWrite[] {
    const current = this.#readRecords()
    const { updates } = mergeTokens(workingCopy, changes, current)

    for (const token of this.sharesExistingTokens ? workingCopy : []) {
      const key = getTokenKey(token.name)
      if (!current.has(key) && !updates.has(key)) updates.set(key, { token, removedIds: [] })
    }

    const tombstones = [...current].filter(([key, { token }]) => token === undefined && !updates.has(key))
    const oldestFirst = tombstones.map(([key]) => this.#createWrite(key)).sort((a, b) => a.ifVersion - b.ifVersion)

    return [
      ...[...updates].map(([key, shared]) => ({ ...this.#createWrite(key), value: JSON.stringify(shared) })),
      ...oldestFirst.slice(0, -maxTombstones),
    ]
  }

  #createWrite(key: string): { path: string; ifVersion: number } {
    const path = recordPaths.tokens + key
    return { path, ifVersion: this.#shared.records.get(path)?.version ?? 0 }
  }

  #readRecords(): Map<string, SharedToken> {
    const records = this.#shared.records.list(recordPaths.tokens)
    return new Map(records.map(({ path, value = '' }) => [path.slice(recordPaths.tokens.length), JSON.parse(value)]))
  }
}
