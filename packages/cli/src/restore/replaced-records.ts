import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { listReplicaDirectories } from '@bazaar/cluster'
import { type BodyRef, bodySaltBytes, type LogEntry, type RecordChange, recordPaths } from '@bazaar/contract'
import { bodiesDirectoryPath, hashBody } from '@bazaar/data-directory'

/** The records in the logs that a restore replaces. The logs may be damaged, so entries may come in any order. */
export class ReplacedRecords {
  /** The numbers of the orders whose buyers were erased. */
  readonly erasedNumbers = new Set<number>()
  readonly #newest = new Map<string, { term: number; index: number; change: RecordChange }>()
  readonly #dataDirectory: string

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory
  }

  add({ term, index, changes }: Extract<LogEntry, { type: 'records' }>): void {
    for (const change of changes) {
      const known = this.#newest.get(change.path)
      const isNewer = known === undefined || (term - known.term || index - known.index) > 0
      if (isNewer) this.#newest.set(change.path, { term, index, change })

      if (change.path.startsWith(recordPaths.erasures) && change.value !== known?.change.value)
        this.#addErasures(change)
    }
  }

  get(path: string): RecordChange | undefined {
    return this.#newest.get(path)?.change
  }

  /** Returns null if the record has no body, or if no replica has an intact copy of it. */
  async readBody(path: string): Promise<Buffer | null> {
    const body = this.get(path)?.body
    if (body === undefined) return null

    for (const replica of listReplicaDirectories(this.#dataDirectory)) {
      // A damaged disk may be the reason for the restore, so it must not prevent it.
      const content = await readBodyFile(bodiesDirectoryPath(this.#dataDirectory, replica), body).catch(() => null)
      if (content !== null) return content
    }

    return null
  }

  #addErasures({ value = '[]' }: RecordChange): void {
    for (const number of JSON.parse(value)) this.erasedNumbers.add(number)
  }
}

/** Returns a body without its salt, or null if the file is damaged. */
export async function readBodyFile(directory: string, { id, hash }: BodyRef): Promise<Buffer | null> {
  const salted = await readFile(join(directory, id))
  return hashBody(salted) === hash ? salted.subarray(bodySaltBytes) : null
}
