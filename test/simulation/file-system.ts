import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { type FilePowerLossOutcome, SimulatedFile } from './file.ts'

/** A change to a directory. A power failure may undo it, along with all later changes to that directory. */
interface DirectoryChange {
  readonly directory: string
  /** The path that is removed, if any. This happens before `added` is applied. */
  readonly removed: string | null
  readonly added: { readonly path: string; readonly file: SimulatedFile } | null
}

/** What a power failure leaves of the files, and how many of a directory's `pending` changes it keeps. */
export interface PowerLossOutcome extends FilePowerLossOutcome {
  keptDirectoryChanges(pending: number): number
}

/**
 * A simulated file system. Creating, renaming, and removing a file is visible at once, but durable only after a
 * directory sync. Like a journal, a power failure keeps these changes in order, up to some point.
 */
export class SimulatedFileSystem {
  readonly #files = new Map<string, SimulatedFile>()
  readonly #filesOnDisk = new Map<string, SimulatedFile>()
  #pending: DirectoryChange[] = []
  /** Called before anything is changed or written to disk. */
  beforeWrite: () => void = () => {}

  find(path: string): SimulatedFile | null {
    return this.#files.get(path) ?? null
  }

  paths(): string[] {
    return [...this.#files.keys()].sort()
  }

  openOrCreate(path: string): SimulatedFile {
    return this.#files.get(path) ?? this.create(path)
  }

  /** Creates an empty file, replacing any existing one. */
  create(path: string): SimulatedFile {
    const file = new SimulatedFile()
    this.#recordChange({ directory: dirname(path), removed: null, added: { path, file } })
    return file
  }

  /** @throws Error with code ENOENT */
  rename(from: string, to: string): void {
    const file = this.getOrThrow(from)
    this.#recordChange({ directory: dirname(to), removed: from, added: { path: to, file } })
  }

  /** @throws Error with code ENOENT */
  unlink(path: string): void {
    this.getOrThrow(path)
    this.#recordChange({ directory: dirname(path), removed: path, added: null })
  }

  /** @throws Error with code ENOENT */
  getOrThrow(path: string): SimulatedFile {
    const file = this.#files.get(path)
    if (file === undefined) throw createSystemError('ENOENT', `no such file: ${path}`)
    return file
  }

  /** Snapshots the directory's pending changes. The returned function makes them durable. */
  startDirectorySync(directory: string): () => void {
    const snapshot = new Set(this.#pending.filter(change => change.directory === directory))
    return () => {
      for (const change of this.#pending) {
        if (snapshot.has(change)) applyChange(change, this.#filesOnDisk)
      }
      this.#pending = this.#pending.filter(change => !snapshot.has(change))
    }
  }

  /** Permanently removes a directory and everything in it. */
  removeDirectory(directory: string): void {
    this.#pending = this.#pending.filter(change => change.directory !== directory)
    for (const files of [this.#files, this.#filesOnDisk]) {
      for (const path of [...files.keys()]) {
        if (dirname(path) === directory) files.delete(path)
      }
    }
  }

  /** Simulates a power failure. `outcome` decides which of the directory's unsynced data survives. */
  applyPowerLoss(directory: string, outcome: PowerLossOutcome): void {
    const pending = this.#pending.filter(change => change.directory === directory)
    const keptChanges = pending.slice(0, outcome.keptDirectoryChanges(pending.length))
    for (const change of keptChanges) applyChange(change, this.#filesOnDisk)
    this.#pending = this.#pending.filter(change => change.directory !== directory)

    for (const path of [...this.#files.keys()]) {
      if (dirname(path) === directory) this.#files.delete(path)
    }

    for (const [path, file] of this.#filesOnDisk) {
      if (dirname(path) !== directory) continue
      file.applyPowerLoss(outcome)
      this.#files.set(path, file)
    }
  }

  /** Counts what a power failure could lose: the most dirty pages in any one file, and the directory changes. */
  countUnsynced(directory: string): { pages: number; names: number } {
    const pages = [...this.#files].map(([path, file]) => (dirname(path) === directory ? file.dirtyPageCount : 0))
    return {
      pages: Math.max(0, ...pages),
      names: this.#pending.filter(change => change.directory === directory).length,
    }
  }

  /** Hashes the names and contents of a directory's files, as processes see them. */
  hashDirectory(directory: string): string {
    const hash = createHash('sha1')
    for (const path of this.paths().filter(path => dirname(path) === directory)) {
      const file = this.getOrThrow(path)
      hash.update(`${path} ${file.size}\n`).update(file.read(0, file.size))
    }

    return hash.digest('hex')
  }

  /** Makes an independent copy of everything, both in the cache and on disk. */
  clone(): SimulatedFileSystem {
    const copies = new Map<SimulatedFile, SimulatedFile>()

    const copyFile = (file: SimulatedFile): SimulatedFile => {
      const copy = copies.get(file) ?? new SimulatedFile(file)
      copies.set(file, copy)
      return copy
    }

    const clone = new SimulatedFileSystem()
    for (const [path, file] of this.#files) clone.#files.set(path, copyFile(file))
    for (const [path, file] of this.#filesOnDisk) clone.#filesOnDisk.set(path, copyFile(file))
    clone.#pending = this.#pending.map(({ added, ...rest }) => {
      return { ...rest, added: added && { path: added.path, file: copyFile(added.file) } }
    })

    return clone
  }

  #recordChange(change: DirectoryChange): void {
    applyChange(change, this.#files)
    this.#pending.push(change)
  }
}

function applyChange({ removed, added }: DirectoryChange, files: Map<string, SimulatedFile>): void {
  if (removed !== null) files.delete(removed)
  if (added !== null) files.set(added.path, added.file)
}

export function createSystemError(code: 'ENOENT' | 'EIO' | 'ENOSPC', message: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${message}`), { code })
}
