import {
  getPaymentScale,
  prorate,
  type RefundableOrder,
  type RefundedOrder,
  sumRefundsByPurpose,
} from '@bazaar/contract'

/**
 * An amount divided among the parts of an order, in minor units such as cents. It has one element for each line, and a
 * last one for shipping. For example, [2000, 1000, 500] is $20 and $10 for two lines, and $5 for shipping.
 */
type Split = readonly number[]

/**
 * One refund, or one waiver (money that was due and won't be refunded, as after an exchange). The log has only running
 * totals, so if `refunded` goes from $10 to $25, that is an increase with an `amount` of 1500 cents.
 */
interface Increase {
  readonly amount: number
  readonly goodwill: number
  /** The lines and the shipping that this money has been assigned to so far. */
  split: Split
}

/**
 * Works out which items an order's refunds have paid for, so that reports can reverse the tax of just those items. It
 * is used for orders that record the tax of each line. Pass the order's log entries to `add`, oldest first.
 *
 * The log says how much was refunded or waived, but not for what. So each amount is assigned to the returns that are
 * still unpaid at that moment, and later returns don't move it. For example, if a $20 shirt is returned and $20 is
 * refunded, that money stays with the shirt when a $20 book is returned later.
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

    // Staff may refund $20 first, and record the return of the $20 shirt afterward. So any refunded money that isn't
    // assigned yet pays for the returns that have come in since.
    this.#assign(this.#refunds, returned)
  }

  /**
   * Returns a copy of the order for calculating its refunded tax. In the copy, `returned` counts only the units that
   * refunds have paid for, and `refundPurposes` has only the shipping that they have paid for. The count can be a
   * fraction: if $5 has been refunded for a returned $20 shirt, `returned` is 0.25.
   */
  describe<Order extends RefundedOrder>(order: Order): Order {
    const { lines } = order
    const paid = this.#sumSplits(this.#refunds)
    return {
      ...order,
      lines: lines.map((line, at) => ({ ...line, returned: countUnits(line.quantity, paid[at], this.#charged[at]) })),
      refundPurposes: [{ purpose: 'shipping', from: 0, to: (paid.at(-1) ?? 0) / this.#scale }],
    }
  }

  /**
   * Creates the increase for a new refund, and works out how much of it is for shipping and for goodwill. For each of
   * the two, that is the order's total for the purpose, less what earlier refunds have paid toward it.
   *
   * The ranges in `refundPurposes` alone would mislead after a failed refund. Suppose that $10 is refunded for an item,
   * and then $5 for shipping, which gets the range from $10 to $15. If the first refund fails and is sent again, it
   * raises the total from $5 to $15. It covers the shipping's range, although the shipping is already paid.
   */
  #createRefund(order: RefundableOrder, amount: number): Increase {
    const named = sumRefundsByPurpose(order, order.refunded ?? 0)
    const getUnpaid = (total: number, paid = 0) => Math.max(0, this.#toMinorUnits(total) - paid)
    const shipping = Math.min(amount, getUnpaid(named.shipping, this.#sumSplits(this.#refunds).at(-1)))
    const paidGoodwill = sum(this.#refunds.map(({ goodwill }) => goodwill))
    const goodwill = Math.min(amount - shipping, getUnpaid(named.goodwill, paidGoodwill))
    return { amount, goodwill, split: [...order.lines.map(() => 0), shipping] }
  }

  /**
   * Assigns the money in `increases` that isn't goodwill and isn't assigned yet. It goes to the parts of `due` that no
   * refund or waiver has covered. For example, if a $20 shirt and a $10 book are due, and the shirt's refund was
   * waived, all of a $6 refund goes to the book.
   */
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
 * Compares the increases with the order's new running total, and returns the part of the total that they don't account
 * for. If the total has fallen, as when a refund fails, this first removes increases from the array.
 *
 * The log doesn't say which refund failed, so this removes the latest one that equals the missing amount, or else the
 * last one, until the rest fit. For example, after refunds of $10, $5 and $3, a total of $13 removes the $5 and returns
 * 0. A total of $12 removes the $3 and the $5, and returns $2.
 */
function rewind(increases: Increase[], total: number): number {
  let excess = sum(increases.map(({ amount }) => amount)) - total
  while (excess > 0) {
    // If no increase equals the excess, the index is -1, so `splice` removes the last increase.
    const index = increases.findLastIndex(({ amount }) => amount === excess)
    excess -= increases.splice(index, 1)[0]?.amount ?? excess
  }

  return -excess
}

/**
 * Divides an amount among the parts of an order that are still unpaid (`open`), by guessing what it was meant for.
 * Suppose that items of $20 and $10, and $5 of shipping, are unpaid.
 *
 * An amount that equals one part pays for that part, so $10 pays for the second item. An amount that equals all parts
 * but one pays for those, so $30 pays for both items. Any other amount is prorated, so $7 is divided into $4, $2 and
 * $1.
 */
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

/**
 * Converts the money that was refunded for a line into a number of units. If 3 units cost $10 together, $5 is 1.5
 * units. $3.33 is exactly 1 unit and not 0.999, because that is the price of one unit, rounded to cents.
 */
function countUnits(quantity: number, paid = 0, charged = 0): number {
  const units = paid === 0 ? 0 : (quantity * paid) / charged
  return prorate(charged, Math.round(units), quantity, 1) === paid ? Math.round(units) : units
}

function sum(amounts: Split): number {
  return amounts.reduce((total, amount) => total + amount, 0)
}
