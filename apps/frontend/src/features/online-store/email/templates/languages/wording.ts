import type { EmailKind } from '@bazaar/contract'

/** What the first paragraph of an email can mention. Amounts and dates are formatted. */
interface EmailFacts {
  readonly number: number
  readonly storeName: string
  readonly orderDate: string
  readonly refundAmount: string
  readonly withdrawalTime: string
  readonly isPartlyWithdrawn: boolean
  readonly isDebitPending: boolean
}

export interface EmailOpening {
  readonly heading: string
  intro(facts: EmailFacts): string
}

/** The emails to buyers in one language. */
export interface Wording {
  readonly emails: Readonly<Record<EmailKind, EmailOpening>>
  readonly replacementShipped: EmailOpening
  subject(heading: string, number: number): string
  greeting(name: string): string
  quantity(count: number): string
  refundedSoFar(amount: string): string
  refundPending(amount: string): string
  readonly testPrefix: string
  readonly testNotice: string
  readonly orderCanceled: string
  withdrawnOn(time: string): string
  readonly wholeOrder: string
  readonly withdrawalNextSteps: string
  readonly withdrawalRight: string
  readonly questions: string
  readonly taxAdded: string
  readonly taxIncluded: (amount: string) => string
  /** The adjustments that the store adds itself, by their title in the order. */
  readonly adjustmentTitles: ReadonlyMap<string, string>
  readonly labels: Readonly<
    Record<
      | 'viewOrder'
      | 'trackPackage'
      | 'trackingNumber'
      | 'withdraw'
      | 'orderSummary'
      | 'itemsShipped'
      | 'returnedSoFar'
      | 'total'
      | 'shippingTo'
      | 'shippingMethod'
      | 'pickup'
      | 'rightOfWithdrawal',
      string
    >
  >
}
