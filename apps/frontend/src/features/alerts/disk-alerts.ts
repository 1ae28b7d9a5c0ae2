import type { Alert, DiskStatus } from '@bazaar/contract'
import { Onsets } from './onsets.ts'

/** A disk is low once less than this share of it is free. */
const lowFreeShare = 0.1

/** A disk with this much free space is never low, however large it is. It holds millions of orders. */
const ampleFreeBytes = 2 * 1024 ** 3

/** An alert ends only at this multiple of the threshold, so that a temporary file doesn't turn it on and off. */
const recoveryFactor = 1.2

export interface ObservedDisk extends Pick<DiskStatus, 'freeBytes' | 'totalBytes'> {
  /** The replica whose server has the disk. Undefined if all replicas are on this server. */
  readonly replica: string | undefined
  /** Whether a replica has failed to write to it. A quota can cause that on a disk with free space. */
  readonly isFull: boolean
}

/** Reports disks that are full or nearly so. */
export class DiskAlerts {
  readonly #onsets = new Onsets()

  observe(disks: readonly ObservedDisk[], now: number): Alert[] {
    const lowDisks = new Map(disks.filter(disk => this.#isLow(disk)).map(disk => [disk.replica ?? '', disk]))
    const onsets = this.#onsets.observe([...lowDisks.keys()], now)

    return [...lowDisks].map(([key, disk]) => toAlert(disk, onsets.get(key) ?? now))
  }

  #isLow({ replica = '', freeBytes, totalBytes, isFull }: ObservedDisk): boolean {
    const threshold = Math.min(totalBytes * lowFreeShare, ampleFreeBytes)
    return isFull || freeBytes < threshold * (this.#onsets.has(replica) ? recoveryFactor : 1)
  }
}

function toAlert({ replica, freeBytes, isFull }: ObservedDisk, since: number): Alert {
  const disk = replica === undefined ? "The server's disk" : `The disk of replica ${replica}`
  const detail = `${Math.floor(freeBytes / 1e6)} MB`
  const problem = isFull ? `${disk} is full, so it can't store orders.` : `${disk} has only ${detail} left.`

  return {
    kind: 'disk-low',
    since: new Date(since).toISOString(),
    cause: isFull ? 'full' : 'low',
    subject: replica,
    detail,
    message: `${problem} Delete files that aren't the shop's, or enlarge the disk.`,
  }
}
