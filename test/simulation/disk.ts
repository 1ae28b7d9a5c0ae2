import { dirname } from 'node:path'
import type { FileStorage } from '@bazaar/data-directory'
import type { Disk, DiskFile } from '../../apps/order/src/log/disk.ts'
import type { SimulatedFile } from './file.ts'
import { createSystemError, type SimulatedFileSystem } from './file-system.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'

/** What may be wrong with a process's disk. It outlives the process. */
export interface DiskHealth {
  /** No room: writes fail with ENOSPC. */
  isFull: boolean
  /** Syncs that fail with EIO from now on. */
  failingSyncs: number
  /** How many times slower than usual. */
  slowdownFactor: number
  /** Told when a sync failed. */
  onFailedSync: () => void
}

export interface DiskOptions {
  readonly files: SimulatedFileSystem
  readonly instance: ProcessInstance
  readonly health: DiskHealth
  readonly random: Random
}

/** Milliseconds that a sync takes, and any other call that waits. */
const syncMs = [0.2, 1] as const
const callMs = [0.01, 0.1] as const

/** Both ports that the processes have to their disk, over one file system. A dead process's calls do nothing. */
export class SimulatedDisk {
  readonly #options: DiskOptions
  /** Half of the processes find their disk so quick that the log is synced in place, while it is not slow. */
  readonly #isQuick: boolean

  constructor(options: DiskOptions) {
    this.#options = options
    this.#isQuick = options.random.chance(0.5)
  }

  get logDisk(): Disk {
    const { files } = this.#options
    return {
      open: async path => {
        const file = await this.#call(() => files.openOrCreate(path))
        await this.#syncFolder(dirname(path))
        return this.#logFile(path, file)
      },
      exists: path => this.#call(() => files.find(path) !== null),
      rename: async (from, to) => {
        await this.#call(() => files.rename(from, to))
        await this.#syncFolder(dirname(to))
      },
      getFreeBytes: () => this.#call(() => (this.#options.health.isFull ? 0 : Number.POSITIVE_INFINITY)),
    }
  }

  get documentDisk(): FileStorage {
    const { files } = this.#options
    return {
      read: path => this.#call(() => files.getOrThrow(path).read(0, files.getOrThrow(path).size).toString('utf8')),
      create: async (path, text) => {
        const file = await this.#call(() => files.create(path))
        await this.#call(() => {
          this.#needRoom(path)
          file.append(Buffer.from(text, 'utf8'))
        })
        await this.#sync(path, file)
      },
      rename: this.logDisk.rename,
      remove: path => this.#call(() => files.find(path) !== null && files.unlink(path)).then(() => {}),
    }
  }

  #logFile(path: string, file: SimulatedFile): DiskFile {
    const { files, health, instance } = this.#options
    let lastRead: Buffer = Buffer.alloc(0)

    // What was read is good until the next call; who uses it longer finds nonsense, as it may on a real disk.
    const read = (offset: number, length: number): Buffer => {
      const bytes = file.read(offset, length)
      lastRead.fill('?')
      lastRead = bytes
      return bytes
    }

    return {
      get size() {
        return file.size
      },
      append: bytes => {
        if (!instance.beginIo()) return
        this.#needRoom(path)
        files.beforeWrite()
        file.append(bytes)
      },
      // Needs no room: the blocks are there.
      write: (offset, bytes) => {
        if (!instance.beginIo()) return
        files.beforeWrite()
        file.write(bytes, offset)
      },
      read,
      sync: () =>
        this.#isQuick && health.slowdownFactor === 1 ? this.#syncInPlace(path, file) : this.#sync(path, file),
      syncInBackground: () => this.#sync(path, file),
      truncate: size => {
        if (!instance.beginIo()) return
        files.beforeWrite()
        file.truncate(size)
      },
      rewrite: offset => {
        if (!instance.beginIo()) return
        files.beforeWrite()
        file.rewrite(offset)
      },
      close: () => {},
    }
  }

  #syncInPlace(path: string, file: SimulatedFile): null {
    if (this.#options.instance.beginIo()) this.#endSync(path, file, file.startSync())
    return null
  }

  #sync(path: string, file: SimulatedFile): Promise<void> {
    const { instance } = this.#options
    if (!instance.beginIo()) return new Promise(() => {})
    const done = file.startSync()
    return instance.resolveAfter(this.#delay(syncMs), () => this.#endSync(path, file, done))
  }

  #endSync(path: string, file: SimulatedFile, done: () => void): void {
    const { files, health } = this.#options
    if (health.failingSyncs > 0) {
      file.failSync()
      this.#failSync(path)
    }

    files.beforeWrite()
    done()
  }

  #syncFolder(folder: string): Promise<void> {
    const { files, health, instance } = this.#options
    if (!instance.beginIo()) return new Promise(() => {})

    const done = files.startDirectorySync(folder)
    return instance.resolveAfter(this.#delay(syncMs), () => {
      if (health.failingSyncs > 0) this.#failSync(folder)
      files.beforeWrite()
      done()
    })
  }

  #failSync(path: string): never {
    const { health } = this.#options
    health.failingSyncs--
    health.onFailedSync()
    throw createSystemError('EIO', `sync of ${path}`)
  }

  #call<T>(run: () => T): Promise<T> {
    const { files, instance } = this.#options
    return instance.resolveAfter(this.#delay(callMs), () => {
      // A process that dies of the call does not see it through.
      if (!instance.beginIo()) return new Promise<T>(() => {})
      files.beforeWrite()
      return run()
    }) as Promise<T>
  }

  #needRoom(path: string): void {
    if (this.#options.health.isFull) throw createSystemError('ENOSPC', `write to ${path}`)
  }

  #delay([low, high]: readonly [number, number]): number {
    const { health, random } = this.#options
    return random.between(low, high) * health.slowdownFactor
  }
}
