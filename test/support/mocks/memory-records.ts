import { BazaarError, type RecordWrite, type StoredRecord } from '@bazaar/contract'

/** A shop's records in memory, with the leader's version checks. */
export class MemoryRecords {
  readonly stored = new Map<string, StoredRecord & { bytes: Buffer | undefined }>()
  isUpgrading = false
  #version = 0

  get = (path: string) => this.stored.get(path)
  list = (prefix: string) => [...this.stored.values()].filter(({ path }) => path.startsWith(prefix))
  refresh = async () => {}

  async readBody(path: string) {
    const { version = 0, bytes } = this.get(path) ?? {}
    return bytes === undefined ? null : { version, bytes }
  }

  async write(writes: readonly RecordWrite[]): Promise<number> {
    if (this.isUpgrading) throw new BazaarError('UPGRADING', 'not yet')

    const hasConflict = writes.some(
      ({ path, ifVersion }) => ifVersion !== undefined && ifVersion !== (this.get(path)?.version ?? 0),
    )
    if (hasConflict) throw new BazaarError('CHANGED', 'someone was faster')

    const version = ++this.#version
    for (const { path, value, body } of writes) this.stored.set(path, { path, value, version, bytes: body })
    return version
  }
}
