import {
  type BodyRef,
  encodeRecordWrites,
  formatQuery,
  RecordBodyQuery,
  type RecordUpdates,
  RecordUpdatesQuery,
  type RecordWrite,
  type ReplicaRoutes,
  SaltedBodyQuery,
} from '@bazaar/contract'
import { createServiceRequester, type ServiceRequester } from './service-requester.ts'

/** How long a replica may take to send or store one body. */
const bodyTimeoutMs = 3000

/** How long a write may take. The leader may first wait `bodyTimeoutMs` for a replica that hangs. */
const writeTimeoutMs = 5000

/** Few connections, so that bodies don't crowd out Raft on the link between two servers. */
const maxConnections = 4

export interface RecordBody {
  readonly version: number
  readonly bytes: Buffer
}

export interface RecordUpdatesOptions {
  /** `wait`: respond at the next change, or after `recordPollMs`. `latest`: fail unless this replica is the leader. */
  readonly mode?: RecordUpdatesQuery['mode']
  readonly timeoutMs?: number
}

/** Reads and writes records on one order replica. Throws a BazaarError or ConnectionError if a request fails. */
export class RecordsClient {
  readonly #requester: ServiceRequester<ReplicaRoutes>
  /** Has its own connections, so that an update never waits behind images. */
  readonly #updateRequester: ServiceRequester<ReplicaRoutes>

  constructor(socket: string) {
    this.#requester = createServiceRequester(socket, maxConnections)
    this.#updateRequester = createServiceRequester(socket)
  }

  /** Returns the records that changed after this log index; with 0, all records. */
  getUpdates(afterIndex: number, { mode, timeoutMs }: RecordUpdatesOptions = {}): Promise<RecordUpdates> {
    const query = formatQuery(RecordUpdatesQuery, { after: String(afterIndex), mode })
    return this.#updateRequester.get(`/records${query}`, { timeoutMs })
  }

  /** Applies all writes or none, and returns the records' new version. A retry with the same `key` is safe. */
  async write(key: string, writes: readonly RecordWrite[], minTimeoutMs = 0): Promise<number> {
    const timeoutMs = Math.max(writeTimeoutMs, minTimeoutMs)
    const request = encodeRecordWrites(key, writes)
    const { body } = await this.#requester.call('POST', '/records', request, { timeoutMs })
    return body.version
  }

  /** Returns null if the record has no body. */
  async readBody(path: string): Promise<RecordBody | null> {
    const query = formatQuery(RecordBodyQuery, { path })
    const { status, headers, bytes } = await this.#requester.bytes('GET', `/records/body${query}`)
    return status === 204 ? null : { version: Number(headers['record-version']), bytes }
  }

  /** Returns a body with its salt, from wherever the shop keeps it. Null if no intact copy can be reached. */
  async readSaltedBody({ id, size, hash }: BodyRef): Promise<Buffer | null> {
    const query = formatQuery(SaltedBodyQuery, { id, size: String(size), hash })
    const { status, bytes } = await this.#requester.bytes('GET', `/records/salted-body${query}`)
    return status === 204 ? null : bytes
  }

  /** Returns the replica's own copy of a body, with its salt, or null if it has none. */
  async getBody(id: string): Promise<Buffer | null> {
    const { status, bytes } = await this.#requester.bytes('GET', `/bodies/${id}`, undefined, {
      timeoutMs: bodyTimeoutMs,
    })
    return status === 204 ? null : bytes
  }

  /** Resolves once the replica has this salted body on its disk. */
  async putBody(id: string, bytes: Buffer): Promise<void> {
    await this.#requester.bytes('PUT', `/bodies/${id}`, bytes, { timeoutMs: bodyTimeoutMs })
  }

  async close(): Promise<void> {
    await Promise.all([this.#requester.close(), this.#updateRequester.close()])
  }
}
