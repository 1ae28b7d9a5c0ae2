import type { PositionTracker } from '../../../events/position-tracker.ts'
import type { BuyerDirectory } from '../../../orders/buyers/buyer-directory.ts'
import type { BackgroundDeps } from '../../../tasks/background-task.ts'
import type { ValueRecords } from '../storage/shared-value.ts'
import type { PaymentAccount } from './payment-account.ts'
import type { ReadAllowance } from './read-allowance.ts'
import type { StoreOrders } from './store-orders.ts'

interface Basics extends BackgroundDeps {
  readonly account: PaymentAccount
  readonly orders: StoreOrders
  readonly buyers: BuyerDirectory
  readonly records: ValueRecords
  readonly positions: Pick<PositionTracker, 'archive' | 'isLoaded' | 'hasNewDataLoss'>
  readonly allowance: Pick<ReadAllowance, 'hasSpareReads'>
  readonly isJobRunner: () => boolean
  /**
   * Returns the current time in ms since 1970. It can jump if the system's clock is set, so timers use `clock` instead.
   */
  readonly wallClock: () => number
}

/**
 * Picks from the dependencies that the payment classes share, so that each class can list just the ones that it uses.
 */
export type PaymentBasics<Name extends keyof Basics> = Pick<Basics, Name>
