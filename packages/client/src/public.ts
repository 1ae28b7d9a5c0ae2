/** Everything that users of the npm package can import. */

export type {
  Alert,
  BackupBucketChange,
  BackupStatus,
  BulkListingChange,
  BulkListingResult,
  CatalogStatus,
  EmailKind,
  EmailPreview,
  FrontendStatus,
  Listing,
  ListingChange,
  ListingImage,
  OrderEmail,
  ReplicaStatus as OrderStatus,
} from '@bazaar/contract'
export { BazaarError, ConnectionError, type ErrorBody, type ErrorDetails, type ErrorReason } from '@bazaar/contract'
export type * from '@bazaar/contract/api/api'
export type { Address, Buyer, BuyerChange, OrderWithBuyer } from '@bazaar/contract/api/buyer'
export type {
  maxDecimalPrice as priceMax,
  maxNameLength as nameLengthMax,
  maxQuantity as quantityMax,
} from '@bazaar/contract/api/limits'
export type { ExtraSales, ProductChange, ProductSales } from '@bazaar/contract/api/product-history'
export { BazaarClient } from './bazaar-client.ts'
export type { OrderEvent, StockEvent } from './event-methods.ts'
export type { ClusterStatus, Down } from './operations-methods.ts'
export type { OrderList, OrderListQuery, PaidWith } from './order-methods.ts'
export type { PagedList } from './paged-list.ts'
export type { Sales } from './product-methods.ts'
export type { CallOptions, ClientOptions, EventsOptions, RequestOptions } from './request-options.ts'
