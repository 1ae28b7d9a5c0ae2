import { closeSync, openSync, readSync, statSync, truncateSync, writeFileSync, writeSync } from 'node:fs'
import { run } from '../exec.ts'

const diskBytes = 256 * 1024 * 1024

/** The offset of the magic number that identifies an ext4 superblock. */
const magicNumberOffset = 1024 + 0x38

/** An instance's data volume: a loop device backed by a file. Damage it only while the instance is stopped. */
export class DataDisk {
  readonly device: string
  readonly #image: string

  private constructor(device: string, image: string) {
    this.device = device
    this.#image = image
  }

  /** Creates a blank disk backed by the given file. */
  static async create(image: string): Promise<DataDisk> {
    writeFileSync(image, '')
    truncateSync(image, diskBytes)

    // Direct I/O bypasses the page cache, so reads fail once `failReads` has truncated the file.
    const device = await run('losetup', ['--find', '--show', '--direct-io=on', image])
    return new DataDisk(device.trim(), image)
  }

  /** Returns the file system's label, or '' if the disk has no readable one. */
  async readLabel(): Promise<string> {
    const args = ['--probe', '--match-tag', 'LABEL', '--output', 'value', this.device]
    return (await run('blkid', args).catch(() => '')).trim()
  }

  corruptSuperblock(): void {
    const fd = openSync(this.device, 'r+')
    const byte = Buffer.alloc(1)
    readSync(fd, byte, 0, 1, magicNumberOffset)
    writeSync(fd, Buffer.from([byte.readUInt8() ^ 1]), 0, 1, magicNumberOffset)
    closeSync(fd)
  }

  /** Makes every read fail. The returned function restores the disk, and reports whether anything wrote to it. */
  async failReads(): Promise<() => Promise<boolean>> {
    const backup = `${this.#image}.kept`
    await run('cp', ['--sparse=always', this.#image, backup])
    truncateSync(this.#image, 0)

    return async () => {
      const wasWritten = statSync(this.#image).size > 0
      await run('cp', ['--sparse=always', backup, this.#image])
      return wasWritten
    }
  }

  async detach(): Promise<void> {
    await run('losetup', ['--detach', this.device])
  }
}
