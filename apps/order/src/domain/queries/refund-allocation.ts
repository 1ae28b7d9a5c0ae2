import {
  getPaymentScale,
  prorate,
  type RefundableOrder,
  type RefundedOrder,
  sumRefundsByPurpose,
} from '@bazaar/contract'

/** Minor units for each of an order's lines, and then for its shipping. */
type Split = readonly number[]

/** A rise of the refunded or the waived total, in minor units. */
interface Increase {
  readonly amount: number
  readonly goodwill: number
  /** What it has paid for so far. */
  split: Split
}

/**
 * Follows the entries of an order with line taxes, oldest first, to find out what its refunds have paid for. The log
 * has only totals, so each amount is assigned to the returns that are open when it's refunded or waived, and stays
 * there.
 */
export class RefundAllocation {
  readonly #scale: number
  readonly #charged: Split
  readonly #refunds: Increase[] = []
  readonly #waivers: Increase[] = []

  constructor({ lines, payment }: RefundedOrder) {
    this.#scale = getPaymentScale({ ...payment, lineTotals: payment?.lineTotals ?? lines.map(({ price }) => price) })
    const totals = lines.map((line, at) => this.#toMinorUnits(payment?.lineTotals?.[at] ?? line.price * line.quantity))
    this.#charged = [...totals, Math.max(0, this.#toMinorUnits(payment?.amount) - sum(totals))]
  }

  add(order: RefundableOrder): void {
    const returned = order.lines.map((line, at) => prorate(this.#charged[at] ?? 0, line.returned, line.quantity, 1))
    const due = order.state === 'cancelled' ? this.#charged : returned
    const refunded = rewind(this.#refunds, this.#toMinorUnits(order.refunded))
    const waived = rewind(this.#waivers, this.#toMinorUnits(order.waived))
    if (waived > 0) this.#waivers.push({ amount: waived, goodwill: 0, split: [] })
    if (refunded > 0) this.#refunds.push(this.#createRefund(order, refunded))

    if (waived > 0) this.#assign(this.#waivers.slice(-1), due)
    if (refunded > 0) this.#assign(this.#refunds.slice(-1), due)

    // Money that was refunded in advance pays for later returns.
    this.#assign(this.#refunds, returned)
  }

  /** The order with only those returns and that shipping that its refunds have paid for. Units may be fractions. */
  describe<Order extends RefundedOrder>(order: Order): Order {
    const { lines } = order
    const paid = this.#sumSplits(this.#refunds)
    return {
      ...order,
      lines: lines.map((line, at) => ({ ...line, returned: countUnits(line.quantity, paid[at], this.#charged[at]) })),
      refundPurposes: [{ purpose: 'shipping', from: 0, to: (paid.at(-1) ?? 0) / this.#scale }],
    }
  }

  /** Compares totals, because the positions in `refundPurposes` no longer fit once an earlier refund has failed. */
  #createRefund(order: RefundableOrder, amount: number): Increase {
    const named = sumRefundsByPurpose(order, order.refunded ?? 0)
    const getUnpaid = (total: number, paid = 0) => Math.max(0, this.#toMinorUnits(total) - paid)
    const shipping = Math.min(amount, getUnpaid(named.shipping, this.#sumSplits(this.#refunds).at(-1)))
    const paidGoodwill = sum(this.#refunds.map(({ goodwill }) => goodwill))
    const goodwill = Math.min(amount - shipping, getUnpaid(named.goodwill, paidGoodwill))
    return { amount, goodwill, split: [...order.lines.map(() => 0), shipping] }
  }

  /** Lets money without a purpose pay for what is due and neither refunded nor waived. */
  #assign(increases: readonly Increase[], due: Split): void {
    const closed = this.#sumSplits([...this.#refunds, ...this.#waivers])
    let open = closed.map((part, at) => Math.max(0, (due[at] ?? 0) - part))
    for (const increase of increases) {
      if (sum(open) === 0) return

      const parts = divide(increase.amount - increase.goodwill - sum(increase.split), open)
      increase.split = parts.map((part, at) => part + (increase.split[at] ?? 0))
      open = open.map((part, at) => part - (parts[at] ?? 0))
    }
  }

  #sumSplits(increases: readonly Increase[]): Split {
    return this.#charged.map((_, at) => increases.reduce((total, { split }) => total + (split[at] ?? 0), 0))
  }

  #toMinorUnits(amount = 0): number {
    return Math.round(amount * this.#scale)
  }
}

/**
 * Removes increases until they fit into the total, and returns what the total has beyond them. The log doesn't say
 * which refund failed, so this takes the latest one of the missing amount, or else the latest ones.
 */
function rewind(increases: Increase[], total: number): number {
  let excess = sum(increases.map(({ amount }) => amount)) - total
  while (excess > 0) {
    // Without a match, the index is -1, which removes the last one.
    const index = increases.findLastIndex(({ amount }) => amount === excess)
    excess -= increases.splice(index, 1)[0]?.amount ?? excess
  }

  return -excess
}

/** An amount that equals one open part, or all but one, pays for just that. Any other is spread over all of them. */
function divide(amount: number, open: Split): Split {
  const match = open.indexOf(amount)
  if (match >= 0) return open.map((part, at) => (at === match ? part : 0))

  let whole = sum(open)
  const skipped = open.indexOf(whole - amount)
  if (skipped >= 0) return open.with(skipped, 0)

  let rest = Math.min(amount, whole)
  return open.map(part => {
    const share = prorate(rest, part, whole, 1)
    rest -= share
    whole -= part
    return share
  })
}

/** Whole units if only rounding separates the amount from their price. */
function countUnits(quantity: number, paid = 0, charged = 0): number {
  const units = paid === 0 ? 0 : (quantity * paid) / charged
  return prorate(charged, Math.round(units), quantity, 1) === paid ? Math.round(units) : units
}

function sum(amounts: Split): number {
  return amounts.reduce((total, amount) => total + amount, 0)
}
