import { pageSizeBytes } from './file.ts'
import type { PowerLossOutcome } from './file-system.ts'

/** With up to this many dirty pages, every subset is tried. With more, only every prefix and suffix is. */
const maxPagesForAllSubsets = 4

/** The offsets at which the first lost page may be torn. Only the bytes before the offset are new. */
const tearOffsets = [0, 1, pageSizeBytes / 2, pageSizeBytes - 1]

export const noDataLost: PowerLossOutcome = {
  keptPageBytes: () => pageSizeBytes,
  length: (_, inCache) => inCache,
  keptDirectoryChanges: pending => pending,
}

export const allUnsyncedDataLost: PowerLossOutcome = {
  keptPageBytes: () => 0,
  length: onDisk => onDisk,
  keptDirectoryChanges: () => 0,
}

/**
 * Enumerates what a power failure can do to `pages` dirty pages and `names` pending directory changes: which pages are
 * kept, where the first lost one is torn, whether the file has its old or new length, and how many changes are kept.
 */
export function* enumeratePowerLossOutcomes(pages: number, names: number): Generator<PowerLossOutcome> {
  for (const kept of enumerateKeptPages(pages)) {
    for (const tearOffset of kept.includes(false) ? tearOffsets : [0]) {
      for (const keepsNewLength of [false, true]) {
        for (let keptNames = 0; keptNames <= names; keptNames++)
          yield createOutcome(kept, tearOffset, keepsNewLength, keptNames)
      }
    }
  }
}

function createOutcome(
  kept: readonly boolean[],
  tearOffset: number,
  keepsNewLength: boolean,
  keptNames: number,
): PowerLossOutcome {
  const firstLost = kept.indexOf(false)
  return {
    keptPageBytes: index => {
      if (kept[index] === true) return pageSizeBytes
      return index === firstLost ? tearOffset : 0
    },
    length: (onDisk, inCache) => (keepsNewLength ? inCache : onDisk),
    keptDirectoryChanges: pending => Math.min(keptNames, pending),
  }
}

function enumerateKeptPages(pages: number): boolean[][] {
  const indexes = Array.from({ length: pages }, (_, index) => index)
  if (pages <= maxPagesForAllSubsets) {
    return Array.from({ length: 2 ** pages }, (_, subset) => indexes.map(index => (subset & (1 << index)) !== 0))
  }

  const prefixes = [...indexes, pages].map(count => indexes.map(index => index < count))
  const suffixes = [...indexes, pages].map(count => indexes.map(index => index >= count))
  return [...prefixes, ...suffixes]
}
