import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import {
  type CatalogChange,
  decodeLogLine,
  getReservedDelta,
  getStockChanges,
  type LineCursor,
  type LogEntry,
  type OrderStatus,
  type Product,
} from '@bazaar/contract'
import { type CatalogProduct, isSampleCatalog, ProductIndex, toApiProduct, updateListing } from './catalog-product.ts'

type Units = OrderStatus['units']

/** The format version of `catalog.json`. A file with another version is ignored, and the products are rebuilt from the log. */
const snapshotFormat = 3

const newState = () => ({
  appliedIndex: 0,
  appliedTerm: 0,
  appliedCrc: 0,
  seeded: false,
  units: { held: 0, expired: 0, returned: 0 },
})

type State = ReturnType<typeof newState>

/** The content of `catalog.json`: the products at one log index. `crc` is the CRC-32 of the JSON of all other fields. */
export interface CatalogSnapshot extends State {
  format: number
  products: readonly CatalogProduct[]
  crc: number
}

/** Thrown if a line of the log was damaged, on the disk of the replica or on its way to the catalog. */
export class CorruptLineError extends Error {
  override readonly name = 'CorruptLineError'
}

/** Thrown if a replica's log differs from the log that the catalog has applied so far. */
export class LogMismatchError extends Error {
  override readonly name = 'LogMismatchError'
}

/** One page of products. Pass `next` as `after` to get the following page; `next` is null on the last page. */
export type ProductPage = { data: Product[]; next: string | null }

const nothing: readonly string[] = []

/** The products, prices and stock that result from the committed log. They depend on no clock, disk or network. */
export class ProductStore {
  readonly #products = new ProductIndex<CatalogProduct>()
  #state = newState()
  /** The cached JSON of the product list: `outside` for the public, `inside` with extra fields for staff. */
  readonly #texts = { outside: new ListText(), inside: new ListText() }

  get appliedIndex(): number {
    return this.#state.appliedIndex
  }

  get appliedTerm(): number {
    return this.#state.appliedTerm
  }

  get isSeeded(): boolean {
    return this.#state.seeded
  }

  get size(): number {
    return this.#products.size
  }

  get units(): Readonly<Units> {
    return this.#state.units
  }

  /** Applies one log line, and returns the names of the changed products. Throws if the line is corrupt or out of sequence. */
  apply(line: LineCursor): readonly string[] {
    if (!line.verify()) {
      const shown = line.text.slice(0, 200).trimEnd()
      throw new CorruptLineError(`the checksum of this line of the log does not fit: ${shown}`)
    }

    const { index, term, crc } = line
    if (index === this.#state.appliedIndex && crc !== this.#state.appliedCrc) {
      throw new LogMismatchError(`the entry at index ${index} is not the one that was applied`)
    }
    if (index <= this.#state.appliedIndex) return nothing

    assert.equal(index, this.#state.appliedIndex + 1, 'the stream of the log has a gap')
    const changed = this.#applyEntry(decodeLogLine(line.text))
    this.#state.appliedIndex = index
    this.#state.appliedTerm = term
    this.#state.appliedCrc = crc

    return changed
  }

  #applyEntry(entry: LogEntry): readonly string[] {
    if (entry.type === 'seeded') {
      this.#state.seeded = true
      if (!isSampleCatalog(this.#products)) this.#giveToOwner()
    }

    if (entry.type === 'product') return [this.#applyProduct(entry)]
    if (entry.type === 'withdrawn') return [this.#withdraw(entry)]
    if (entry.type !== 'order') {
      return getStockChanges(entry).map(({ name, stock }) => this.#change(entry.index, name, stock))
    }

    this.#count(entry)
    const changes = entry.lines.filter((line, at) => {
      const [held, toPack] = [getReservedDelta(entry, line), entry.toPack?.[at] ?? 0]
      this.#keep(entry.index, line.name, held, toPack)
      // Both values are deltas. Staff see `onShelf` (stock + held + toPack), which can change even if the stock does not.
      return line.stock !== 0 || held + toPack !== 0
    })

    return changes.map(({ name, stock }) => this.#change(entry.index, name, stock))
  }

  /** Updates a product's counts of units that are reserved for orders (`held`) and units that wait to be packed (`toPack`). */
  #keep(index: number, name: string, held: number, toPack: number): void {
    const product = this.#known(index, name)
    product.held += held
    if (toPack !== 0) product.toPack = (product.toPack ?? 0) + toPack
    this.#texts.inside.changed(product.place)
  }

  #count({ held, expired, returned }: Units): void {
    this.#state.units.held += held
    this.#state.units.expired += expired
    this.#state.units.returned += returned
  }

  #applyProduct(entry: LogEntry & { type: 'product' }): string {
    const { index, name, price, quantity = 0, title, perCustomer, sku } = entry
    let product = this.#products.get(name)
    const listed = updateListing(entry, product?.listed ?? null)

    if (product === undefined) {
      product = { name, price, quantity, place: this.#products.size, index, held: 0, listed }
      this.#products.add(product)
    } else {
      if (product.isOffSale || title !== undefined) this.#products.titles.invalidate()
      Object.assign(product, { price, index, listed, isOffSale: false })
    }

    if (sku !== undefined) product.sku = sku
    if (title !== undefined) Object.assign(product, { title: title ?? undefined })
    if (perCustomer !== undefined) Object.assign(product, { perCustomer: perCustomer ?? undefined })
    return this.#changed(product)
  }

  /** Old logs record the owner's products as if they were the demo products. This corrects that if the products differ. */
  #giveToOwner(): void {
    for (const product of this.#products.values()) {
      if (product.listed !== null) product.listed = { ...product.listed, byOwner: true }
    }
  }

  #withdraw({ index, name }: LogEntry & { type: 'withdrawn' }): string {
    this.#products.titles.invalidate()
    return this.#changed(Object.assign(this.#known(index, name), { index, isOffSale: true }))
  }

  #known(index: number, name: string): CatalogProduct {
    const product = this.#products.get(name)
    // `assert(product, message)` would be slower here, because it would build the message for every order.
    if (product === undefined) assert.fail(`the entry at index ${index} is about ${name}, which is not a product`)
    return product
  }

  #change(index: number, name: string, stock: number): string {
    const product = this.#known(index, name)
    product.quantity += stock
    product.index = index
    if (product.quantity < 0) assert.fail(`the entry at index ${index} takes the stock of ${name} below 0`)

    return this.#changed(product)
  }

  #changed({ name, place }: CatalogProduct): string {
    this.#texts.outside.changed(place)
    this.#texts.inside.changed(place)
    return name
  }

  get(name: string): Readonly<CatalogProduct> | null {
    return this.#products.get(name) ?? null
  }

  all(): IterableIterator<Readonly<CatalogProduct>> {
    return this.#products.values()
  }

  getChange(stored: string): CatalogChange {
    const product = this.#products.get(stored) as CatalogProduct
    const { index, name } = product
    return { index, name, ...toApiProduct(product, false) }
  }

  getChangesSince(after: number): CatalogChange[] {
    const changed: CatalogChange[] = []
    for (const { name, index } of this.#products.values()) {
      if (index > after) changed.push(this.getChange(name))
    }

    return changed.sort((one, other) => one.index - other.index)
  }

  /** Finds a product that is for sale, by name (Unicode-normalized) or title. `inside` adds the fields that only staff see. */
  product(typed: string, inside = false): Product | null {
    const product = this.#products.find(typed)
    return product === undefined ? null : toApiProduct(product, inside)
  }

  serializeList(inside = false): string {
    const texts = inside ? this.#texts.inside : this.#texts.outside
    return texts.text(this.#products.size, place => toApiProduct(this.#products.at(place), inside))
  }

  /** Returns at most `limit` products that come after the product named `after`; null if no product has this name. */
  page(after: string | undefined, limit: number, inside = false, offSale = false): ProductPage | null {
    const before = after === undefined ? -1 : this.#products.get(after)?.place
    if (before === undefined) return null

    const data: Product[] = []
    for (let place = before + 1; place < this.#products.size; place++) {
      if (data.length === limit) return { data, next: this.#products.at(place - 1).name }
      const product = toApiProduct(this.#products.at(place), inside, offSale)
      if (product !== null) data.push(product)
    }

    return { data, next: null }
  }

  /** The content for `catalog.json`. Serialize it immediately, because it shares the live product objects. */
  snapshot(): CatalogSnapshot {
    const units = { ...this.#state.units }
    const content = { format: snapshotFormat, ...this.#state, units, products: [...this.#products.values()] }
    return { ...content, crc: crc32(JSON.stringify(content)) }
  }

  /** Loads a snapshot. Returns false only if the checksum is wrong; a snapshot in an old format is silently ignored. */
  restore(snapshot: CatalogSnapshot): boolean {
    const { crc, ...content } = snapshot
    if (crc !== crc32(JSON.stringify(content))) return false
    const { format, products, ...state } = content
    if (format === snapshotFormat) this.#set({ ...newState(), ...state }, products)

    return true
  }

  reset(): void {
    this.#set(newState(), [])
  }

  #set(state: State, products: readonly CatalogProduct[]): void {
    this.#state = state
    this.#products.clear()
    this.#texts.outside.clear()
    this.#texts.inside.clear()

    for (const product of products) {
      this.#products.add(product)
      this.#changed(product)
    }
  }
}

/** How many products go into one cached chunk of the product list's JSON. */
const togetherMax = 256

/** The product list as JSON, cached in chunks. When a product changes, only its chunk is serialized again. */
class ListText {
  readonly #parts: (string | null)[] = []
  #text: string | null = null

  changed(place: number): void {
    this.#parts[Math.floor(place / togetherMax)] = null
    this.#text = null
  }

  /** Returns the list as JSON. `productAt` returns the product at a position, or null to leave it out. */
  text(size: number, productAt: (place: number) => Product | null): string {
    if (this.#text !== null) return this.#text

    for (const [part, text] of this.#parts.entries()) {
      if (text !== null) continue

      let written = ''
      for (let place = part * togetherMax; place < Math.min(size, (part + 1) * togetherMax); place++) {
        const product = productAt(place)
        if (product !== null) written += `,${JSON.stringify(product)}`
      }

      this.#parts[part] = written
    }

    this.#text = `[${this.#parts.join('').slice(1)}]`
    return this.#text
  }

  clear(): void {
    this.#parts.length = 0
    this.#text = null
  }
}
