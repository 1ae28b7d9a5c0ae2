import {
  BazaarError,
  type Command,
  decode,
  encodeFact,
  formatFact,
  LineCursor,
  type LogEntry,
  type LoggedOrder,
  type OrderDetails,
  type PlainOrder,
  type Product,
  seal,
} from '@bazaar/contract'
import { orderDetails } from '../../../apps/frontend/src/orders/details.ts'
import { Judge, type OwnCommand } from '../../../apps/order/src/shop/judge.ts'
import { Ledger } from '../../../apps/order/src/shop/ledger.ts'
import type { CheckoutClient } from '../src/workload/shopper.ts'

/** By how much the clock goes on with each request, in ms: holds of seconds end within a test. */
const stepMs = 50

/** The shop's own rules without replicas, disks and network, with a switch for what may go wrong. */
export class FakeCheckout implements CheckoutClient {
  readonly #lines: Buffer[] = []
  readonly #ledger = new Ledger(index => this.#lines[index - 1] as Buffer, 1)
  #now = Date.UTC(2030, 0)
  /** Fails the next so many requests. */
  failures = 0

  constructor(products: readonly Product[]) {
    for (const product of products) {
      this.#append(encodeFact({ type: 'product', ...product, key: `seed ${product.name}` }))
    }
    this.#append(encodeFact(formatFact(3, { zone: 'Europe/Berlin' })))
  }

  get log(): LogEntry[] {
    return this.#lines.map(line => decode(line.toString('latin1')))
  }

  get orders(): number {
    return this.#ledger.orders
  }

  async products(): Promise<Product[]> {
    return this.#ledger.products()
  }

  async lookUp(name: string) {
    this.#travel()
    const product = this.#ledger.products().find(product => product.name === name)
    if (product === undefined) throw new BazaarError('PRODUCT_NOT_FOUND', `no product ${name}`)
    return { product, hit: null }
  }

  async execute(command: Command): Promise<OrderDetails> {
    this.#travel()
    for (const number of this.#ledger.holds.takeDue(this.#now, 100)) this.#decide({ type: 'expire', number })
    const { record, order } = this.#decide(command)
    return orderDetails((record ?? order) as LoggedOrder | PlainOrder, true, '')
  }

  async setProduct(command: Command & { type: 'product' }): Promise<void> {
    this.#travel()
    this.#decide(command)
  }

  async findOrder(number: number): Promise<OrderDetails> {
    this.#travel()
    const order = this.#ledger.order(number)
    if (order === null) throw new BazaarError('ORDER_NOT_FOUND', `no order ${number}`)
    return orderDetails(order, true, '')
  }

  async takesBaskets(): Promise<boolean> {
    return true
  }

  async holdsAny(): Promise<boolean> {
    return this.#ledger.units.held > 0
  }

  close(): void {}

  #decide(command: Command | OwnCommand) {
    const ruling = new Judge(this.#ledger, this.#now).judge(command)
    if (ruling.type === 'refuse') throw ruling.refusal
    if (ruling.type === 'join') throw new Error('a batch of one command has no other')
    if (ruling.type === 'confirm') return ruling.result

    if (ruling.begins !== null) this.#append(ruling.begins)
    this.#append(ruling.fact)
    return ruling.result
  }

  #append(fact: string): void {
    const line = Buffer.from(seal(this.#lines.length + 1, 1, fact))
    this.#lines.push(line)
    const cursor = new LineCursor(line)
    cursor.next()
    this.#ledger.apply(cursor)
  }

  #travel(): void {
    this.#now += stepMs
    if (this.failures === 0) return
    this.failures -= 1
    throw new Error('connection reset')
  }
}
