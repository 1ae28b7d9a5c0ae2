import { type Product, toPublicProduct } from '@bazaar/contract'

/** How many products are tracked individually. Beyond that, they're all replaced by one common log index. */
const maxTrackedProducts = 4096

interface SeenProduct {
  index: number
  state: ProductState | null
}

/** Tracks the newest state of each product that clients have seen, so that no later lookup returns an older one. */
export class SeenProducts {
  /** The highest log index that clients have seen for any product. */
  highestIndex = 0
  /** No product may be served from data older than this log index, because clients may have seen newer data. */
  floorIndex = 0
  readonly #products = new Map<string, SeenProduct>()

  /** Returns the lowest log index from which this product may be served. */
  getMinIndex(name: string): number {
    return Math.max(this.floorIndex, this.#products.get(name)?.index ?? 0)
  }

  /** Returns the newest state that clients have seen, or null if it's unknown. */
  getState(name: string): ProductState | null {
    const seen = this.#products.get(name)
    return seen === undefined || seen.index < this.floorIndex ? null : seen.state
  }

  recordIndex(index: number): void {
    if (index > this.highestIndex) this.highestIndex = index
  }

  /** Records that clients have seen every product at this log index. */
  recordAll(index: number): void {
    this.recordIndex(index)
    this.floorIndex = Math.max(this.floorIndex, index)
  }

  /** Records that clients have seen a product at this log index. `state` is null if it's unknown or inactive. */
  record(name: string, index: number, state: ProductState | null): void {
    this.recordIndex(index)
    if (index < this.floorIndex) return

    const seen = this.#products.get(name)
    if (seen === undefined) {
      if (this.#products.size >= maxTrackedProducts) {
        this.floorIndex = this.highestIndex
        this.#products.clear()
      }

      this.#products.set(name, { index, state })
    } else if (index > seen.index) {
      seen.index = index
      seen.state = state
    } else if (index === seen.index) {
      seen.state ??= state
    }
  }
}

/** A product as of one log index. */
export class ProductState {
  index: number
  #product: Product
  #json: string | null = null
  /** The product with its staff-only fields. Null unless this state comes from a read by staff. */
  #staffProduct: Product | null = null
  #staffJson: string | null = null

  constructor(product: Product, index: number) {
    this.#product = product
    this.index = index
  }

  /** Creates a state from a product that has its staff-only fields. They appear only in `staffJson`. */
  static fromStaffProduct(product: Product, index: number): ProductState {
    const state = new ProductState(toPublicProduct(product.name, { ...product, balance: product.quantity }), index)
    state.#staffProduct = product
    return state
  }

  get name(): string {
    return this.#product.name
  }

  /** The response body as JSON. Built lazily, because a product often changes again before anyone requests it. */
  get json(): string {
    this.#json ??= JSON.stringify({ data: this.#product })
    return this.#json
  }

  /** The response body for staff, or undefined if this state lacks the staff-only fields. */
  get staffJson(): string | undefined {
    if (this.#staffProduct === null) return undefined

    this.#staffJson ??= JSON.stringify({ data: this.#staffProduct })
    return this.#staffJson
  }

  update(newer: ProductState): void {
    this.#product = newer.#product
    this.index = newer.index
    this.#json = null
    this.#staffProduct = newer.#staffProduct
    this.#staffJson = null
  }
}
