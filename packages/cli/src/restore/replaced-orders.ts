import { createReadStream, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { listReplicaDirectories } from '@bazaar/cluster'
import { decodeLogLine, getBuyerPagePath, LineCursor, LineSplitter, type LogEntry } from '@bazaar/contract'
import { getOriginalNumber } from '@bazaar/contract/log/original-numbers'
import { describeOrder, isNewOrder } from './order-identity.ts'
import { ReplacedRecords } from './replaced-records.ts'

/** The orders in the logs that a restore replaces. Pass it the backup's entries to learn how many the backup lacks. */
export class ReplacedOrders {
  /** The highest order number that the shop has issued or skipped. */
  lastNumber = 0
  /** The highest event ID to which an earlier restore, archive, or recovery has jumped. */
  lastRestoredPosition = 0
  /** Whether the backup has any of these orders, and so is from the same shop. */
  sharesOrders = false
  readonly records: ReplacedRecords
  readonly #checksumsByNumber = new Map<number, number>()
  readonly #otherOrders = new Set<number>()
  /** The numbers of rebuilt orders, by their original number. An original that another order has is left out. */
  readonly #rebuiltNumbers = new Map<number, number[]>()
  /** The checksum of the line that was last read at each index. */
  readonly #lineChecksums: number[] = []

  private constructor(dataDirectory: string) {
    this.records = new ReplacedRecords(dataDirectory)
  }

  /**
   * Reads every intact line of a stopped shop's logs, ring buffers, and set-aside logs. A shop that needs a restore may
   * be damaged, and then no single file has all of its orders.
   */
  static async read(dataDirectory: string): Promise<ReplacedOrders> {
    const orders = new ReplacedOrders(dataDirectory)

    for (const replica of listReplicaDirectories(dataDirectory)) {
      const directory = join(dataDirectory, replica)
      for (const name of readdirSync(directory).filter(name => name.startsWith('log.'))) {
        const splitter = new LineSplitter(Number.POSITIVE_INFINITY)
        for await (const chunk of createReadStream(join(directory, name))) orders.#addLines(splitter.pushBytes(chunk))

        // The last line may lack only its newline.
        orders.#addLines(splitter.pushBytes(Buffer.from('\n')))
      }
    }

    for (const number of orders.#rebuiltNumbers.keys()) {
      if (orders.#checksumsByNumber.has(number)) orders.#rebuiltNumbers.delete(number)
    }
    return orders
  }

  get missingCount(): number {
    return this.#checksumsByNumber.size
  }

  observeBackup(entry: LogEntry): void {
    if (!isNewOrder(entry)) return

    this.#rebuiltNumbers.delete(entry.number)
    if (!this.#checksumsByNumber.has(entry.number)) return

    if (this.#checksumsByNumber.get(entry.number) === crc32(describeOrder(entry))) {
      this.#checksumsByNumber.delete(entry.number)
      this.sharesOrders = true
    } else {
      this.#otherOrders.add(entry.number)
    }
  }

  /** Whether the backup has a different order with this number. */
  isOtherOrder(number: number): boolean {
    return this.#otherOrders.has(number)
  }

  /**
   * The numbers of the orders whose buyers were erased, by the path of their page of buyers. A rebuilt order also
   * counts under its original number, because Stripe knows only that one, and the shop may rebuild the order again.
   */
  listErasures(): Map<string, number[]> {
    const erased = new Set(this.records.erasedNumbers)
    for (const [original, numbers] of this.#rebuiltNumbers) {
      if (numbers.some(number => erased.has(number))) erased.add(original)
    }

    return Map.groupBy(erased, getBuyerPagePath)
  }

  /** The replicas' logs are nearly the same, so a line is parsed only if it differs from the last one at its index. */
  #addLines(lines: Buffer): void {
    for (const line = new LineCursor(lines); line.next();) {
      if (!line.verify() || this.#lineChecksums[line.index] === line.crc) continue

      this.#lineChecksums[line.index] = line.crc
      this.#add(decodeLogLine(line.text))
    }
  }

  #add(entry: LogEntry): void {
    if (entry.type === 'restored') {
      this.lastNumber = Math.max(this.lastNumber, entry.lastOrder)
      this.lastRestoredPosition = Math.max(this.lastRestoredPosition, entry.position)
    }
    if (entry.type === 'records') this.records.add(entry)
    if ('number' in entry) this.lastNumber = Math.max(this.lastNumber, entry.number)
    if (!isNewOrder(entry)) return

    this.#checksumsByNumber.set(entry.number, crc32(describeOrder(entry)))
    const original = 'state' in entry ? getOriginalNumber(entry) : undefined
    if (original !== undefined) this.#rebuiltNumbers.getOrInsert(original, []).push(entry.number)
  }
}
