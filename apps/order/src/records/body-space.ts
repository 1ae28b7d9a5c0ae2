import { type Clock, maxRecordBodyBytes } from '@bazaar/contract'
import { Limitation } from '../log/limitation.ts'
import type { BodyDirectory } from './body-directory.ts'

/** Bodies leave a tenth of the disk to the order log, within these bounds. */
const reservedDiskSpace = { share: 0.1, minBytes: 8 * 2 ** 20, maxBytes: 128 * 2 ** 20 }

/** Smaller bodies may use half of the reserved space, so that settings can still be saved when images can't. */
const minLargeBodyBytes = 32 * 1024

/** A shortage ends only with this much to spare, so that a disk at the limit doesn't change its state all the time. */
const recoveryMarginBytes = 4 * 2 ** 20

/** The longest time for which a measurement is reused. */
export const measureIntervalMs = 500

/** How long a failed write counts as a shortage, unless a later one succeeds. Repairs retry more often than this. */
export const failedWriteMemoryMs = 10_000

type DiskSpace = Awaited<ReturnType<BodyDirectory['getDiskSpace']>>

/** Knows which bodies a replica's disk can take. */
export class BodySpace {
  readonly #directory: Pick<BodyDirectory, 'getDiskSpace'>
  readonly #clock: Clock
  #measuredShortage: Limitation = Limitation.none
  #nextMeasurementAtMs = Number.NEGATIVE_INFINITY
  #failedAtMs = Number.NEGATIVE_INFINITY

  constructor(directory: Pick<BodyDirectory, 'getDiskSpace'>, clock: Clock) {
    this.#directory = directory
    this.#clock = clock
  }

  async hasRoomFor(bodyBytes: number): Promise<boolean> {
    return getSpareBytes(await this.#directory.getDiskSpace(), bodyBytes) >= 0
  }

  /** A write can fail on a disk with free space, for example because of a quota. */
  noteWrite(hasSucceeded: boolean): void {
    this.#failedAtMs = hasSucceeded ? Number.NEGATIVE_INFINITY : this.#clock.now()
  }

  /** Returns the latest finding without waiting, and measures again in the background if that is due. */
  getShortage(): Limitation {
    const now = this.#clock.now()
    if (now >= this.#nextMeasurementAtMs) void this.#measure()
    return now - this.#failedAtMs < failedWriteMemoryMs ? Limitation.allBodies : this.#measuredShortage
  }

  async #measure(): Promise<void> {
    this.#nextMeasurementAtMs = Number.POSITIVE_INFINITY

    // No body is stored on a disk that can't be measured.
    this.#measuredShortage = await this.#directory.getDiskSpace().then(
      space => this.#toShortage(space),
      () => Limitation.allBodies,
    )
    this.#nextMeasurementAtMs = this.#clock.now() + measureIntervalMs
  }

  #toShortage(space: DiskSpace): Limitation {
    const getMargin = (shortage: Limitation) => (this.#measuredShortage >= shortage ? recoveryMarginBytes : 0)
    const { none, largeBodies, allBodies } = Limitation

    if (getSpareBytes(space, minLargeBodyBytes - 1) < getMargin(allBodies)) return allBodies
    return getSpareBytes(space, maxRecordBodyBytes) < getMargin(largeBodies) ? largeBodies : none
  }
}

/** How much unreserved space would be left after storing such a body. Negative if it doesn't fit. */
function getSpareBytes({ freeBytes, totalBytes }: DiskSpace, bodyBytes: number): number {
  const { share, minBytes, maxBytes } = reservedDiskSpace
  const reservedBytes = Math.min(Math.max(totalBytes * share, minBytes), maxBytes)
  return freeBytes - bodyBytes - (bodyBytes >= minLargeBodyBytes ? reservedBytes : reservedBytes / 2)
}
