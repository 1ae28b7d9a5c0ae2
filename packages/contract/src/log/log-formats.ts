/**
 * The first log format that has each feature. Logs store these numbers, so they never change. When you add a format,
 * also raise `newestFormat` in `packages/client/src/log-entry.ts`.
 */
export const logFormats = {
  initial: 1,

  timestamps: 2,
  /** Orders with several lines, reservations, and changes to orders. */
  orderEntries: 2,
  inactiveProducts: 2,
  /** Stock changes that are negative or have a reason. */
  stockCorrections: 2,

  /** Releases that can't read the log's format are kept from using the log. */
  fencing: 3,
  chosenZone: 3,
  /** An order's `reference`, `customer`, `data`, `paid`, and `broken`, and edited quantities. */
  orderDetails: 3,
  /** A product's `title`, `perCustomer`, and `sku`, and names that are long or have a slash. */
  productDetails: 3,
  stockCounts: 3,
  restoredEntries: 3,

  /** An order's `extras`, `refunded`, and `packed`. */
  afterPayment: 4,

  clockEntries: 5,
  /** A time zone that takes effect at a given time. */
  datedZone: 5,

  records: 6,
  payments: 6,
  /** An order's `tracking` and `shipped`. */
  tracking: 6,

  /** What a refund was for, and what was waived instead of refunded. */
  refundPurposes: 7,

  /** How staff paid a refund. */
  refundMethods: 8,

  lineTaxes: 9,
} as const
