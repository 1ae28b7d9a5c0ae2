// These limits are separate from the schemas so that the browser can import them without TypeBox.

export * from './storefront-limits.ts'

/** The largest quantity and price that the API accepts. They keep every request and log line small. */
export const maxQuantity = 1_000_000
export const maxPrice = 99_999_999

/** The maximum length of an idempotency key. Keys are limited because the order log stores them forever. */
export const maxKeyLength = 255

/** The default size limit for request bodies. An order fits even if all its characters are escaped. */
export const maxBodyBytes = 16 * 1024

/** How many products a shop may have, active or not. Every process keeps all products in memory. */
export const maxProducts = 100_000
export const maxTokenNameLength = 32

/** Matches valid token names. Names are compared case-insensitively. */
export const tokenNamePattern = new RegExp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,${maxTokenNameLength - 1}}$`)

/** How long an unconfirmed refund is retried. After 24 hours, Stripe forgets its key and could pay it twice. */
export const refundRetryWindowMs = 23 * 60 * 60 * 1000

/** The longest name, email address or line of an address. It fits every valid email address. */
export const maxBuyerFieldLength = 320

/** The longest staff note. A hundred of them share one record body. */
export const maxNoteLength = 2000

/** Limits the page size of a product's history, so that a single request cannot block the leader for long. */
export const maxChangesPerPage = 1000

export const maxOrdersPerPage = 1000

/** How many orders the admin looks up by number with one request. Some proxies reject a query longer than 2 kB. */
export const maxOrdersPerLookup = 250

/** How many tracking numbers one request can look up. Even the longest ones then fit into a query of 2 kB. */
export const maxTrackingNumbersPerLookup = 25

/** Pages of products aren't cached, so they must be small. */
export const maxProductsPerPage = 1000

/** How many of the cells that were edited in its spreadsheets a shop remembers. Their keys fit in one record. */
export const maxEditedCells = 200_000

export const maxReasonLength = 200

/** The longest search text. It fits a name together with an email address. */
export const maxSearchLength = 400

/** How many products one request can ask for by name. Each name costs a lookup. */
export const maxNamesPerRequest = 100

/** These limits keep the store's settings small enough to send to every visitor. */
export const maxPolicies = 10
export const maxShippingMethods = 20

/** The longest carrier name. The order log repeats it in every later entry of the order. */
export const maxCarrierLength = 60

/** The longest tracking number. The barcode on a USPS or FedEx label has up to 34 digits. */
export const maxTrackingNumberLength = 64

/** Letters and digits, with the separators that carriers print between them. */
export const trackingNumberPattern: string = `^[A-Za-z0-9][A-Za-z0-9 ./_-]{0,${maxTrackingNumberLength - 1}}$`
