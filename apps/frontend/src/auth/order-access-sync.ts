import { type OrderAccess, recordPaths } from '@bazaar/contract'
import {
  clearOrderAccessRequest,
  type OrderAccessRequest,
  parseOrderAccess,
  readOrderAccessRequest,
} from '@bazaar/data-directory'
import type { RecordStore } from '../records/record-store.ts'

/** Shares who may order. The latest `--orders` on any server decides, and otherwise this server's own setting. */
export class OrderAccessSync {
  readonly #records: RecordStore
  readonly #dataDirectory: string
  readonly #localSetting: OrderAccess
  #request: OrderAccessRequest | null = null

  constructor(records: RecordStore, dataDirectory: string, localSetting: OrderAccess) {
    this.#records = records
    this.#dataDirectory = dataDirectory
    this.#localSetting = localSetting
  }

  get current(): OrderAccess {
    return parseOrderAccess(this.#resolve(this.#request))
  }

  async pull(): Promise<void> {
    this.#request = await readOrderAccessRequest(this.#dataDirectory)
  }

  /** Writes this server's request to the records. Throws what `RecordStore.write` throws. */
  async push(): Promise<void> {
    const request = await readOrderAccessRequest(this.#dataDirectory)
    if (request !== null && this.#records.isMultiServer) await this.#records.refresh()

    const path = recordPaths.orderAccess
    const record = this.#records.get(path)
    const value = this.#resolve(request)
    const isNeeded = record === undefined ? this.#needsFirstRecord(value, request) : record.value !== value
    if (isNeeded) await this.#records.write([{ path, value, ifVersion: record?.version ?? 0 }])

    if (request !== null) await clearOrderAccessRequest(this.#dataDirectory, request)
  }

  #resolve(request: OrderAccessRequest | null): string {
    const recorded = this.#records.get(recordPaths.orderAccess)?.value
    if (request !== null && request.reason !== 'inherited') return request.access
    return recorded ?? request?.access ?? this.#localSetting
  }

  /**
   * Whether to save a setting that has no record yet. A shop without any records (see `RecordCache.isEmpty`) saves it
   * only if another server could otherwise apply the wrong one.
   */
  #needsFirstRecord(value: string, request: OrderAccessRequest | null): boolean {
    const { isEmpty, isMultiServer, location } = this.#records
    const isNews = request !== null && request.reason !== 'repeated'
    if (isMultiServer && isNews) return true

    // A new node learns from its peers that a cluster is closed. A new server on a database has nobody to ask.
    return value === 'token' && (!isEmpty || (isMultiServer && location !== 'cluster'))
  }
}
