export interface OrderSummary {
  readonly number: number
  readonly storeName: string
  /** One line for each product and each adjustment, with its price. */
  readonly lines: readonly string[]
  readonly total: string
  /** `listed`: Stripe added the tax, and it is one of the lines. */
  readonly tax: 'included' | 'none' | 'listed'
  /** The URL of the buyer's order page. */
  readonly link: string
  /** The seller's policies, such as the terms of sale. */
  readonly footer: string
}

export interface Withdrawal {
  /** The name that the buyer typed, or ''. */
  readonly name: string
  readonly at: string
}

export interface EmailContent {
  readonly subject: string
  readonly text: string
}

/** The store's emails in one language. */
export interface EmailTemplates {
  /** Translations of the adjustments that the store adds itself, by their title in the order. */
  readonly adjustmentTitles?: ReadonlyMap<string, string>
  confirmation(order: OrderSummary): EmailContent
  withdrawalReceipt(order: OrderSummary, withdrawal: Withdrawal): EmailContent
}
