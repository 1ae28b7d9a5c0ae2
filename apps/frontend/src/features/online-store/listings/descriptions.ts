import { recordPaths } from '@bazaar/contract'
import type { RecordStore } from '../../../records/record-store.ts'
import type { LegacyImport } from '../legacy/file-import.ts'
import { hashProductName } from '../storage/store-records.ts'

/** The descriptions of single SKUs. A listing shows them unless it has one of its own. */
export class ProductDescriptions {
  readonly #records: RecordStore
  readonly #legacy: LegacyImport

  constructor(records: RecordStore, legacy: LegacyImport) {
    this.#records = records
    this.#legacy = legacy
  }

  get(productName: string): string | undefined {
    const productHash = hashProductName(productName)
    const record = this.#records.get(recordPaths.descriptions + productHash)

    return record?.value ?? this.#legacy.currentFiles?.descriptions.get(productHash)
  }

  /** An empty text removes the description. */
  async set(productName: string, text: string): Promise<void> {
    await this.#legacy.requireFinished()

    // A shop without records has nothing to remove, and its first write would rule out a rollback.
    if (text === '' && this.#records.isEmpty) return

    const path = recordPaths.descriptions + hashProductName(productName)
    await this.#records.write([{ path, value: text || undefined }])
  }
}
