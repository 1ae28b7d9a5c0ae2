import { isDeepStrictEqual } from 'node:util'
import type { LogEntry, RecordChange } from '@bazaar/contract'
import { listBodyIds } from './body-directory.ts'
import type { SimulatedFileSystem } from './file-system.ts'
import type { SafetyMonitor } from './safety-monitor.ts'

/** Watches the bodies of records on the replicas' disks (I8). */
export class BodyMonitor {
  readonly #files: SimulatedFileSystem
  readonly #directories: readonly string[]
  readonly #safetyMonitor: SafetyMonitor
  /** The ids of the bodies in the committed log, by path. */
  readonly #liveIds = new Map<string, string>()
  /** For each body, how many copies were destroyed along with a replica's directory. */
  readonly #wipedCopies = new Map<string, number>()

  constructor(files: SimulatedFileSystem, directories: readonly string[], safetyMonitor: SafetyMonitor) {
    this.#files = files
    this.#directories = directories
    this.#safetyMonitor = safetyMonitor

    safetyMonitor.onNewCommit = line => {
      const entry: LogEntry = JSON.parse(line)
      if (entry.type === 'records') for (const change of entry.changes) this.#recordChange(change)
    }
  }

  /** True if every replica has all live bodies, and no others. */
  get isSettled(): boolean {
    const liveIds = [...this.#liveIds.values()].sort()
    return this.#directories.every(directory => isDeepStrictEqual(listBodyIds(this.#files, directory), liveIds))
  }

  /** False if a body hasn't recovered from an earlier wipe, in which case an operator is told to wait. */
  canWipe(directory: string): boolean {
    return listBodyIds(this.#files, directory).every(id => !this.#wipedCopies.has(id) || this.#countCopies(id) > 1)
  }

  /** Call this before a replica's directory is removed. */
  recordWipe(directory: string): void {
    for (const id of listBodyIds(this.#files, directory))
      this.#wipedCopies.set(id, (this.#wipedCopies.get(id) ?? 0) + 1)
  }

  #recordChange({ path, body }: RecordChange): void {
    if (body === undefined) {
      this.#liveIds.delete(path)
      return
    }

    this.#liveIds.set(path, body.id)
    const copies = this.#countCopies(body.id) + (this.#wipedCopies.get(body.id) ?? 0)
    if (copies <= this.#directories.length / 2) {
      this.#safetyMonitor.reportViolation(`I8: ${path} was committed while ${copies} replicas had its body ${body.id}`)
    }
  }

  #countCopies(id: string): number {
    return this.#directories.filter(directory => this.#files.find(`${directory}/${id}`) !== null).length
  }
}
