import type { ErrorDetails, ErrorReason } from '@bazaar/contract'

/** The reasons that clients can get. `NOT_LEADER` is only sent between processes. */
export type PublicErrorReason = Exclude<ErrorReason, 'NOT_LEADER'>

export const errorDescriptions: Readonly<Record<PublicErrorReason, string>> = {
  INVALID: 'The request breaks a rule. The message names the field, the rule and the value.',
  UNAUTHORIZED: 'The token is missing or wrong.',
  FORBIDDEN: 'The token does not allow this request.',
  PRODUCT_NOT_FOUND: 'No product on sale has this name.',
  ORDER_NOT_FOUND: 'No order has this number.',
  TOKEN_NOT_FOUND: 'No token has this name.',
  ROUTE_NOT_FOUND: 'This path does not exist.',
  METHOD_NOT_ALLOWED: 'The path does not support this method. The header `Allow` lists the methods that it supports.',
  OUT_OF_STOCK: 'There are not enough units. Nothing was ordered.',
  PRICE_CHANGED: 'The price has changed. Nothing was ordered.',
  WRONG_STATE: 'The state of the order does not allow this change.',
  CUSTOMER_LIMIT: 'The product has a limit for each customer, and this customer has reached it.',
  STORE_CLOSED: 'The store for customers is not open.',
  ALREADY_PAID: 'The customer has paid this order already.',
  CHANGED: 'The order has changed since you read it.',
  BODY_TOO_LARGE: 'The body is too long.',
  UNSUPPORTED_MEDIA_TYPE: 'The body is not uncompressed JSON in UTF-8.',
  WRONG_HOST: 'The shop does not know the host name in `Host`.',
  HEADERS_TOO_LARGE: 'The headers are too long.',
  KEY_REUSED: 'The idempotency key was already used for a different request.',
  TOO_MANY_REQUESTS: 'This client sends too many requests.',
  INTERNAL: 'The shop made a mistake. Its log shows the cause, with the same request id.',
  NOT_IMPLEMENTED: 'The shop does not support this `Transfer-Encoding`.',
  NO_QUORUM:
    'Too few processes are running. If you repeat the order with the same key, you learn whether it was placed.',
  OVERLOADED: 'The shop has too much to do, or its disk is full.',
  PAYMENT_DOWN: 'Stripe does not answer, or refuses the request. Nothing was ordered.',
  STANDBY: 'Another machine with the same database is selling.',
  UPGRADING: 'The shop is being upgraded. It accepts this kind of request again after the upgrade.',
}

/** Example values for the extra fields that some errors have. */
export const exampleErrorDetails: Partial<Record<PublicErrorReason, ErrorDetails>> = {
  OUT_OF_STOCK: { short: [{ name: 'Tux', stock: 2 }] },
  PRICE_CHANGED: { prices: [{ name: 'Tux', price: 27.5 }] },
  WRONG_STATE: { state: 'cancelled' },
  CUSTOMER_LIMIT: { name: 'Ticket', left: 0 },
}
