import type { DiskFile } from '../src/log/disk.ts'

/** Wraps a file and replaces some of its methods, in order to inject faults. */
export function createFaultyFile(real: DiskFile, faults: Partial<Omit<DiskFile, 'size'>>): DiskFile {
  return {
    get size() {
      return real.size
    },
    append: bytes => real.append(bytes),
    write: (offset, bytes) => real.write(offset, bytes),
    read: (offset, length) => real.read(offset, length),
    sync: () => real.sync(),
    syncInBackground: () => real.syncInBackground(),
    truncate: size => real.truncate(size),
    rewrite: offset => real.rewrite(offset),
    close: () => real.close(),
    ...faults,
  }
}

/** The error that a write to a full disk throws. */
export function diskFullError(code = 'ENOSPC'): Error {
  return Object.assign(new Error('no space left on device'), { code })
}

/** An `append` method that fails with a full disk while `isFull` returns true. */
export function appendUnlessFull(real: DiskFile, isFull: () => boolean, code?: string): DiskFile['append'] {
  return bytes => {
    if (isFull()) throw diskFullError(code)
    real.append(bytes)
  }
}
