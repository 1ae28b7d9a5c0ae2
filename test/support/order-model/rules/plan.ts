import type { Caller, Model, Order, Payment, Product, Sale, StockMove } from './state.ts'

/** What one request should do. The rules fill it in without touching the model, which only `commit` changes. */
export class Plan {
  readonly model: Model
  /** The shop's time just before the request, in Unix ms. An order's own times are in `model.getLatestVersion`. */
  readonly now: number
  /** The manual doesn't rank errors, so the shop may respond with any of these reasons. */
  readonly rejections: string[] = []
  readonly moves: StockMove[] = []
  readonly sales: Sale[] = []
  readonly payments: Payment[] = []
  product?: Product
  order?: Order
  /** Set if the request starts or renews a reservation. */
  holdSeconds?: number
  /** The order already is as the request wants it. */
  isRedundant = false

  constructor(model: Model, now: number) {
    this.model = model
    this.now = now
  }

  /** Returns the condition, for a rule that can't go on after this rejection. */
  rejectIf(condition: boolean, reason: string): boolean {
    if (condition) this.rejections.push(reason)
    return condition
  }

  move(name: string, what: string, change: number, details?: Pick<StockMove, 'price' | 'reason'>): void {
    this.moves.push({ name, what, change, order: this.order?.number, ...details })
  }

  commit(by?: Caller): void {
    const { products, orders, sales, payments } = this.model
    const onHandBefore = new Map([...products].map(([name, product]) => [name, this.model.countOnHand(product)]))
    if (this.product) products.set(this.product.name, this.product)
    if (this.order) orders[this.order.number - 1] = this.order
    sales.push(...this.sales)
    payments.push(...this.payments)

    for (const { name, ...move } of this.moves) {
      const product = products.get(name)

      // Arriving units fill the shortage first, and leaving units are taken from the available ones first.
      const shortageChange =
        move.change > 0 ? -Math.min(move.change, product.shortage) : Math.max(0, -move.change - product.quantity)
      const change = move.change + shortageChange
      product.quantity += change
      product.shortage += shortageChange

      const shortages = { shortage: product.shortage || undefined, shortageChange: shortageChange || undefined }
      product.history.unshift({
        ...move,
        change,
        quantity: product.quantity,
        ...shortages,
        by: by === 'owner' ? undefined : by,
      })
    }

    for (const [name, before] of onHandBefore) {
      const after = this.model.countOnHand(products.get(name))
      const isCounted = this.moves.some(move => move.name === name && move.what === 'counted')
      if (isCounted || (after !== before && Math.min(before, after) < 0)) products.get(name).counts++
    }
  }
}
