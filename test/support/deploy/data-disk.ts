import { closeSync, openSync, readSync, statSync, truncateSync, writeFileSync, writeSync } from 'node:fs'
import { run } from '../exec.ts'

const bytes = 256 * 1024 * 1024

/** A byte of the number by which a superblock of ext4 is known. */
const magicAt = 1024 + 0x38

/** What a machine has for its data volume: a file as a block device. Damage it only while no machine runs. */
export class DataDisk {
  readonly device: string
  readonly #image: string

  private constructor(device: string, image: string) {
    this.device = device
    this.#image = image
  }

  /** A blank one, kept in this file. */
  static async create(image: string): Promise<DataDisk> {
    writeFileSync(image, '')
    truncateSync(image, bytes)

    // Past the cache, where a read behind the end of the file fails.
    const device = await run('losetup', ['--find', '--show', '--direct-io=on', image])
    return new DataDisk(device.trim(), image)
  }

  corruptSuperblock(): void {
    const disk = openSync(this.device, 'r+')
    const byte = Buffer.alloc(1)
    readSync(disk, byte, 0, 1, magicAt)
    writeSync(disk, Buffer.from([byte.readUInt8() ^ 1]), 0, 1, magicAt)
    closeSync(disk)
  }

  /** Lets every read fail until the returned function is called, which tells whether anything was written meanwhile. */
  async failReads(): Promise<() => Promise<boolean>> {
    const copy = `${this.#image}.kept`
    await run('cp', ['--sparse=always', this.#image, copy])
    truncateSync(this.#image, 0)
    return async () => {
      const isWritten = statSync(this.#image).size > 0
      await run('cp', ['--sparse=always', copy, this.#image])
      return isWritten
    }
  }

  async detach(): Promise<void> {
    await run('losetup', ['--detach', this.device])
  }
}
