import { dirname } from 'node:path'
import type { FileStorage } from '@bazaar/data-directory'
import type { Disk, DiskFile } from '../../apps/order/src/log/disk.ts'
import type { SimulatedFile } from './file.ts'
import { createSystemError, type SimulatedFileSystem } from './file-system.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'

/** The faults of a process's disk. They outlast the process. */
export interface DiskHealth {
  /** If true, writes fail with ENOSPC. */
  isFull: boolean
  /** How many of the next syncs fail with EIO. */
  failingSyncs: number
  /** How many times slower than normal the disk is. */
  slowdownFactor: number
  /** Called when a sync fails. */
  onFailedSync: () => void
}

export interface DiskOptions {
  readonly files: SimulatedFileSystem
  readonly instance: ProcessInstance
  readonly health: DiskHealth
  readonly random: Random
}

/** The ranges of how long a sync takes, and how long any other asynchronous call takes. */
const syncRangeMs = [0.2, 1] as const
const callRangeMs = [0.01, 0.1] as const

/** Implements both disk interfaces of a process on one simulated file system. A dead process's calls do nothing. */
export class SimulatedDisk {
  readonly #options: DiskOptions
  /** Half of the processes get a disk so fast that the log is synced synchronously, unless a fault slows it down. */
  readonly #isFast: boolean

  constructor(options: DiskOptions) {
    this.#options = options
    this.#isFast = options.random.chance(0.5)
  }

  get logDisk(): Disk {
    const { files } = this.#options
    return {
      open: async path => {
        const file = await this.#call(() => files.openOrCreate(path))
        await this.#syncDirectory(dirname(path))
        return this.#wrapLogFile(path, file)
      },
      exists: path => this.#call(() => files.find(path) !== null),
      rename: async (from, to) => {
        await this.#call(() => files.rename(from, to))
        await this.#syncDirectory(dirname(to))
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
          this.#throwIfFull(path)
          file.append(Buffer.from(text, 'utf8'))
        })
        await this.#sync(path, file)
      },
      rename: this.logDisk.rename,
      remove: path => this.#call(() => files.find(path) !== null && files.unlink(path)).then(() => {}),
    }
  }

  #wrapLogFile(path: string, file: SimulatedFile): DiskFile {
    const { files, health, instance } = this.#options
    let lastRead: Buffer = Buffer.alloc(0)

    // A read's result is valid only until the next read. It's overwritten then, to expose code that keeps it longer.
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
        this.#throwIfFull(path)
        files.beforeWrite()
        file.append(bytes)
      },
      // Overwriting works on a full disk, because the blocks are already allocated.
      write: (offset, bytes) => {
        if (!instance.beginIo()) return
        files.beforeWrite()
        file.write(bytes, offset)
      },
      read,
      sync: () => (this.#isFast && health.slowdownFactor === 1 ? this.#syncNow(path, file) : this.#sync(path, file)),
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

  #syncNow(path: string, file: SimulatedFile): null {
    if (this.#options.instance.beginIo()) this.#finishSync(path, file, file.startSync())
    return null
  }

  #sync(path: string, file: SimulatedFile): Promise<void> {
    const { instance } = this.#options
    if (!instance.beginIo()) return new Promise(() => {})
    const commit = file.startSync()
    return instance.resolveAfter(this.#sampleDelayMs(syncRangeMs), () => this.#finishSync(path, file, commit))
  }

  #finishSync(path: string, file: SimulatedFile, commit: () => void): void {
    const { files, health } = this.#options
    if (health.failingSyncs > 0) {
      file.failSync()
      this.#failSync(path)
    }

    files.beforeWrite()
    commit()
  }

  #syncDirectory(directory: string): Promise<void> {
    const { files, health, instance } = this.#options
    if (!instance.beginIo()) return new Promise(() => {})

    const commit = files.startDirectorySync(directory)
    return instance.resolveAfter(this.#sampleDelayMs(syncRangeMs), () => {
      if (health.failingSyncs > 0) this.#failSync(directory)
      files.beforeWrite()
      commit()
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
    return instance.resolveAfter(this.#sampleDelayMs(callRangeMs), () => {
      // If the process crashes during this call, the call has no effect.
      if (!instance.beginIo()) return new Promise<T>(() => {})
      files.beforeWrite()
      return run()
    }) as Promise<T>
  }

  #throwIfFull(path: string): void {
    if (this.#options.health.isFull) throw createSystemError('ENOSPC', `write to ${path}`)
  }

  #sampleDelayMs([low, high]: readonly [number, number]): number {
    const { health, random } = this.#options
    return random.between(low, high) * health.slowdownFactor
  }
}
