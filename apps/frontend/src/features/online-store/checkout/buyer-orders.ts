import {
  BazaarError,
  type BuyerOrder,
  type LoggedOrder,
  rethrowUnexpected,
  type Withdrawal,
  type WithdrawalReceipt,
  type WithdrawalRequest,
  wasPaid,
} from '@bazaar/contract'
import { listItemStates, listUnits } from '@bazaar/contract/rules/item-states'
import { hasItemsToShip, isAwaitingDebit, isSaleIntact } from '@bazaar/contract/rules/order-status'
import { LRUCache } from 'lru-cache'
import type { BuyerRecord } from '../../../orders/buyers/buyer-entry.ts'
import type { PaymentBasics } from '../payments/basics.ts'
import type { CheckoutImport } from '../payments/checkout-import.ts'
import type { ReadAllowance } from '../payments/read-allowance.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { Settler } from '../payments/settler.ts'
import type { PendingDebits } from './pending-debits.ts'
import { addWithdrawal, findCoveringWithdrawal, listResolvedTimes } from './withdrawals.ts'

/** The shortest pause between two reads for one buyer whose session is open. */
const minReadIntervalMs = 5000

/** How many sessions' last reads are remembered. */
const maxTrackedSessions = 10_000

export interface BuyerOrdersDeps extends PaymentBasics<'account' | 'orders' | 'buyers' | 'wallClock'> {
  readonly settler: Settler
  readonly checkoutImport: CheckoutImport
  readonly pendingDebits: PendingDebits
  readonly isBackfilled: () => boolean
  readonly allowance: ReadAllowance
}

/** What happens after the checkout. An id that no order has never reaches Stripe. */
export class BuyerOrders {
  readonly #deps: BuyerOrdersDeps
  readonly #lastReadAt = new LRUCache<string, number>({ max: maxTrackedSessions })

  constructor(deps: BuyerOrdersDeps) {
    this.#deps = deps
  }

  /** Returns a session's order. If that is unpaid, asks Stripe first, because the buyer has probably just paid. */
  async find(sessionId: string): Promise<StoreOrder> {
    const { orders, settler } = this.#deps
    const order = await orders.findByStripeId(sessionId)

    // Only the session's id is the buyer's secret. That of the PaymentIntent is also on receipts.
    if (order?.payment.sessionId !== sessionId) {
      throw new BazaarError('ORDER_NOT_FOUND', 'this shop has no order with this Checkout Session')
    }
    if (!this.#beginRead(order)) return order

    // If Stripe is down, the buyer still sees their order as the shop knows it.
    return (await settler.settle(order.number, true).catch(rethrowUnexpected)) ?? order
  }

  /** Whether a session can still be paid, as far as the shop knows. Open carts poll this, so it never asks Stripe. */
  async isOpen(sessionId: string): Promise<boolean> {
    const order = await this.#deps.orders.findByStripeId(sessionId)
    return order?.payment.sessionId === sessionId && order.state === 'held' && order.payment.status === 'open'
  }

  /** Call this only for a completed checkout. If Stripe doesn't respond in time, the buyer still sees their order. */
  async addDebitAmounts(order: StoreOrder): Promise<{ order: StoreOrder; isTotalEstimated: boolean }> {
    const { pendingDebits } = this.#deps
    const shown = (await pendingDebits.addAmounts(order).catch(rethrowUnexpected)) ?? order
    return { order: shown, isTotalEstimated: pendingDebits.lacksAmounts(shown) }
  }

  /** `replacements` has those that are about to ship, or have shipped and weren't returned or replaced in turn. */
  async readExchanges(order: StoreOrder): Promise<{ replacements: LoggedOrder[] } & Pick<BuyerOrder, 'takenBack'>> {
    const all = order.packed ? await this.#deps.orders.listReplacements(order) : []

    // Canceling a shipped order doesn't say that its items came back, so only the recorded returns count.
    const states = listItemStates<LoggedOrder>({ ...order, state: 'placed' }, all)
    const isKept = (other: LoggedOrder) =>
      !other.replaces || states.some(({ item, kept }) => item.order === other && kept > 0)
    const replacements = all.filter(other =>
      other.packed ? other.state === 'placed' && isKept(other) : hasItemsToShip(other) && isSaleIntact(order),
    )
    if (!all.some(({ replaces }) => replaces)) return { replacements }

    return {
      replacements,
      takenBack: { returned: listUnits(states, 'returned'), notSent: listUnits(states, 'notSent') },
    }
  }

  /** Records that a buyer withdraws from an order, or from part of it. Until that's resolved, a repeat changes nothing. */
  async withdraw(request: WithdrawalRequest): Promise<WithdrawalReceipt> {
    const { account, settler, buyers, checkoutImport } = this.#deps
    const order = await this.#findWithdrawable(request)
    const { number } = order
    if (!wasPaid(order) && !isAwaitingDebit(order)) {
      throw new BazaarError('WRONG_STATE', `order ${number} wasn't paid, so there is no contract`)
    }

    // The receipt needs the buyer and the name. A withdrawal has a deadline, so it counts even if they can't be saved.
    const items = request.items?.trim() || null
    const withdrawal = await this.#prepareWithdrawal(order, items)
    const record = await checkoutImport.getOrFetch(number).catch(rethrowUnexpected)
    const name = request.name?.trim()
    if (name && order.payment.withdrawnAt === undefined) {
      await buyers.setWithdrawalName(number, name).catch(rethrowUnexpected)
    }

    const updated = await settler.update(number, current => {
      const payment = addWithdrawal(current, withdrawal)
      return payment && { payment }
    })

    const { at, isPartial } = (updated && findCoveringWithdrawal(updated, withdrawal)) ?? withdrawal
    const isMailed = account.sendsEmail && Boolean(record?.buyer?.email)
    return { number, at, isPartial, items: isPartial ? items : null, isMailed }
  }

  /**
   * Saves the items before the withdrawal is logged, because neither the seller nor the receipt can do without them.
   */
  async #prepareWithdrawal(order: StoreOrder, items: string | null): Promise<Withdrawal> {
    const at = new Date(this.#deps.wallClock()).toISOString()
    const withdrawal = { at, isPartial: items !== null }
    if (items === null || findCoveringWithdrawal(order, withdrawal) !== undefined) return withdrawal

    const savedAt = await this.#deps.buyers.saveWithdrawnItems(order.number, { at, items }, listResolvedTimes(order))
    return { at: savedAt, isPartial: true }
  }

  /** Without the right email address, the response is the same whether the order is paid, unpaid or missing. */
  async #findWithdrawable({ page: sessionId, number, email }: WithdrawalRequest): Promise<StoreOrder> {
    if (sessionId !== undefined) return this.find(sessionId)

    const enteredEmail = email?.trim().toLowerCase()
    if (number !== undefined && enteredEmail) {
      const record = await this.#findBuyer(number)
      const isBuyer = record?.buyer?.email?.toLowerCase() === enteredEmail
      const order = isBuyer ? await this.#deps.orders.findWithPayment(number) : null
      if (order !== null) return order
    }

    throw new BazaarError('ORDER_NOT_FOUND', 'no order has this number and this email address')
  }

  /** Asks Stripe only until the backfill is done. Its errors are hidden, because only a paid order could cause one. */
  async #findBuyer(number: number): Promise<BuyerRecord | null> {
    const { buyers, checkoutImport, allowance } = this.#deps
    const saved = await buyers.get(number)
    if (this.#deps.isBackfilled() || !allowance.hasSpareReads) return saved

    return (await checkoutImport.getOrFetch(number).catch(rethrowUnexpected)) ?? saved
  }

  /** The first read for a session is always allowed. Further ones are spaced out, and need spare reads. */
  #beginRead({ payment: { sessionId, status } }: StoreOrder): boolean {
    const { account, allowance, wallClock } = this.#deps
    if (status !== 'open' || account.isPaused) return false

    const lastReadAt = this.#lastReadAt.get(sessionId)
    if (lastReadAt !== undefined) {
      const isTooSoon = Math.abs(wallClock() - lastReadAt) < minReadIntervalMs
      if (isTooSoon || !allowance.hasSpareReads) return false
    }

    this.#lastReadAt.set(sessionId, wallClock())
    return true
  }
}
