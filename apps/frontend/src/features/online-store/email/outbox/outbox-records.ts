import { BazaarError, createSerialQueue, type RecordWrite } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { RecordStore } from '../../../../records/record-store.ts'
import { retryOnConflict } from '../../../../tasks/retry-on-conflict.ts'

/** How many bytes of bodies stay in memory. That is the outbox of about 10,000 orders. */
const maxCachedBytes = 3 * 1024 * 1024

type EmailRecords = Pick<RecordStore, 'get' | 'list' | 'write' | 'refresh' | 'readBody' | 'clock'>

/** A record's value and body, each as JSON. A record with neither is deleted. */
interface RecordContent {
  readonly value?: unknown
  readonly body?: unknown
}

export interface Transaction {
  /** The result is shared with other readers, so don't change it. */
  readBody<Body>(path: string): Promise<Body | null>
  write(path: string, content: RecordContent): void
}

/** Reads and changes records that hold JSON. Any server may do so at any time. */
export class OutboxRecords {
  readonly #records: EmailRecords
  readonly #enqueue = createSerialQueue()
  readonly #bodies = new LRUCache<string, { version: number; body: unknown }>({ maxSize: maxCachedBytes })
  /** During an upgrade, the log can't hold records yet. Changes wait here, so that email keeps going out. */
  readonly #unsaved = new Map<string, RecordContent>()

  constructor(records: EmailRecords) {
    this.#records = records
  }

  getValue<Value>(path: string): Value | null {
    const unsaved = this.#unsaved.get(path)
    if (unsaved !== undefined) return (unsaved.value as Value) ?? null

    return JSON.parse(this.#records.get(path)?.value ?? 'null')
  }

  /** Scans all records, so keep it off the path of frequent requests. */
  listPaths(prefix: string): string[] {
    const paths = [...this.#records.list(prefix).map(({ path }) => path), ...this.#unsaved.keys()]
    return [...new Set(paths)].filter(path => path.startsWith(prefix))
  }

  async readBody<Body>(path: string): Promise<Body | null> {
    const unsaved = this.#unsaved.get(path)
    if (unsaved !== undefined) return (unsaved.body as Body) ?? null

    const cached = this.#bodies.get(path)
    if (cached !== undefined && cached.version === this.#getVersion(path)) return cached.body as Body

    const stored = await this.#records.readBody(path)
    if (stored === null) return null

    const body = JSON.parse(stored.bytes.toString())
    this.#bodies.set(path, { version: stored.version, body }, { size: stored.bytes.length })
    return body
  }

  /** Saves all of `edit`'s writes or none. It runs again if a body that it read and wrote has changed meanwhile. */
  transact(edit: (transaction: Transaction) => Promise<void> | void): Promise<void> {
    return this.#enqueue(() => retryOnConflict(this.#records, () => this.#attempt(edit)))
  }

  async #attempt(edit: (transaction: Transaction) => Promise<void> | void): Promise<void> {
    const readVersions = new Map<string, number>()
    const changes = new Map(this.#unsaved)

    await edit({
      readBody: path => {
        readVersions.set(path, this.#getVersion(path))
        return this.readBody(path)
      },
      write: (path, content) => changes.set(path, content),
    })
    if (changes.size === 0) return

    const writes = [...changes].map(([path, content]) => toWrite(path, content, readVersions.get(path)))
    try {
      const version = await this.#records.write(writes)
      this.#unsaved.clear()

      for (const { path, body } of writes) {
        if (body !== undefined)
          this.#bodies.set(path, { version, body: changes.get(path)?.body }, { size: body.length })
      }
    } catch (error) {
      if (!(error instanceof BazaarError && error.reason === 'UPGRADING')) throw error
      for (const [path, content] of changes) this.#unsaved.set(path, content)
    }
  }

  #getVersion(path: string): number {
    return this.#records.get(path)?.version ?? 0
  }
}

function toWrite(path: string, { value, body }: RecordContent, ifVersion: number | undefined): RecordWrite {
  return {
    path,
    value: value === undefined ? undefined : JSON.stringify(value),
    body: body === undefined ? undefined : Buffer.from(JSON.stringify(body)),
    ifVersion,
  }
}
