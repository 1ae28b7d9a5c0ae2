import { extractReferenceNumber, normalizeForSearch, type OrderLogEvent } from '@bazaar/contract'
import { Uint32Column } from '../columns.ts'
import { hashString } from './idempotency-key-index.ts'

/** The fields by which an order can be searched. */
type OrderMark = 'reference' | 'customer'
const marks: readonly OrderMark[] = ['reference', 'customer']

/**
 * Finds orders by customer or by reference (an ID that the client gave the order). Only hashes are stored, so the caller must
 * read each order found and compare the text.
 * The hash table grows one bucket at a time (linear hashing, Litwin 1980), so no request waits for a full rehash.
 */
export class OrderSearchIndex {
  readonly #seed: number
  /** For each bucket of the hash table, the first item of its linked list. Items count from 1; 0 means empty. */
  readonly #heads = new Uint32Column()
  /** For each item of the hash table, the next item in the same bucket; 0 at the end. */
  readonly #nexts = new Uint32Column()
  /** For each item of the hash table, its hash. An item is one searchable text of one order, such as the customer. */
  readonly #hashes = new Uint32Column()
  readonly #orders = new Uint32Column()

  constructor(seed: number) {
    this.#seed = seed
  }

  /** Indexes a new order by its reference and its customer. */
  addOrder(order: OrderLogEvent): void {
    for (const mark of marks) {
      const text = order[mark]
      if (text !== undefined) this.#add(mark, order.number, text)
    }

    const number = extractReferenceNumber(order.reference ?? '')
    if (number !== undefined) this.#add('reference', order.number, number)
  }

  #add(mark: OrderMark, order: number, text: string): void {
    if (this.#hashes.length % 2 === 0) this.#grow()
    const hashed = this.#hashOf(mark, text)
    this.#hashes.push(hashed)
    this.#orders.push(order)
    this.#nexts.push(0)
    this.#link(this.#hashes.length, this.#placeOf(hashed))
  }

  /** The numbers of the orders whose field `mark` has the same hash as `text`, newest first. Ignores case and accents. */
  find(mark: OrderMark, text: string): number[] {
    const hashed = this.#hashOf(mark, text)
    const found: number[] = []
    if (this.#heads.length === 0) return found

    for (let at = this.#heads.at(this.#placeOf(hashed)); at !== 0; at = this.#nexts.at(at - 1)) {
      if (this.#hashes.at(at - 1) === hashed) found.push(this.#orders.at(at - 1))
    }

    return found
  }

  #hashOf(mark: OrderMark, text: string): number {
    return hashString(normalizeForSearch(text), mark === 'reference' ? this.#seed : ~this.#seed)
  }

  #placeOf(hashed: number): number {
    const { length } = this.#heads
    const bits = 32 - Math.clz32(length - 1)
    const place = hashed & (2 ** bits - 1)
    return place < length ? place : place - 2 ** (bits - 1)
  }

  /** Adds a bucket to the hash table by splitting one existing bucket. */
  #grow(): void {
    const { length } = this.#heads
    this.#heads.push(0)
    if (length === 0) return

    const halved = length - 2 ** (31 - Math.clz32(length))
    const chain: number[] = []
    for (let at = this.#heads.at(halved); at !== 0; at = this.#nexts.at(at - 1)) chain.push(at)
    this.#heads.set(halved, 0)
    for (const at of chain.reverse()) this.#link(at, this.#placeOf(this.#hashes.at(at - 1)))
  }

  /** Puts the item `at` at the head of the linked list of the bucket `place`. */
  #link(at: number, place: number): void {
    this.#nexts.set(at - 1, this.#heads.at(place))
    this.#heads.set(place, at)
  }
}
