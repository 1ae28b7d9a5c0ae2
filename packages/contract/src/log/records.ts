/**
 * Records hold the shop's state other than orders and stock. A record has a path, and a value, a body or both:
 * - A value is a short string in the order log. It stays there forever, so it never holds secrets or personal data.
 * - A body is stored beside the log, and is erased when its record changes or is deleted.
 *
 * To add state, add its path here, and use `SharedState` from `apps/frontend/src/records/shared-state.ts`. Encrypt
 * secrets with `vault`. Use `jobs.run` for anything that affects the outside world, and make it safe to repeat.
 */

/** The largest body. It fits an image, or the store's settings with all of its policies. */
export const maxRecordBodyBytes = 2 * 1024 * 1024

/** The most bytes of bodies in one write. */
export const maxRecordWriteBytes = 4 * 1024 * 1024

/** Each body is stored after this many random bytes. Without them, its hash would confirm a guess at erased data. */
export const bodySaltBytes = 16

/** How long a replica holds a request for changes before it responds that there are none. */
export const recordPollMs = 750

/** Where each kind of state is kept. A path that ends in a slash is the prefix of many records. */
export const recordPaths = {
  /** Value: where the real shop runs. A shop that finds itself anywhere else is a copy, and is paused. */
  location: 'location',
  /** Value: a random ID, made for the first spreadsheet export. An import recognizes the shop's own files by it. */
  exportId: 'export-id',
  /** Body: the keys of the cells that imports have found edited in those files, one on each line, oldest first. */
  editedCells: 'edited-cells',
  /** Value: when the shop was last backed up, in ms since 1970. */
  lastBackup: 'last-backup',
  /** Encrypted body: the bucket for nightly backups, with its credentials. Value: where the bucket is. */
  backupBucket: 'secret/backup-bucket',
  /** Body: the ID in the names of the shop's backups, and how the nightly backups have gone. */
  backupProgress: 'backup-progress',
  /** Values: since when a backup destination, whose source ends the path, has lacked changes, and why. */
  backupBacklogs: 'backup-backlog/',
  /** Values: when the body of the record whose path follows was found to be lost. See `getBodyLoss`. */
  bodyLosses: 'body-loss/',
  /** Value: a `LostOrdersSummary` until the owner clears the alert. Body: the lost orders' numbers and keys. */
  lostOrders: 'lost-orders',
  /** Values: when a replica saved a file of lost entries, whose orders have since been added to `lostOrders`. */
  reportedLosses: 'reported-loss/',
  /** Value: the currency from `--currency`. An online store's own currency overrides it. */
  currency: 'currency',
  /** Value: who may order. */
  orderAccess: 'order-access',
  /** Values: the digests and permissions of API tokens. */
  tokens: 'token/',
  /** Bodies: the keys that encrypt secrets, each wrapped with the owner's token. Values: a `SecretKeyInfo`. */
  secretKeys: 'secret-key/',
  /** Encrypted bodies: sessions and sign-in links. */
  sessions: 'secret/session/',
  /** Values: that a deployment's sign-in link, whose digest ends the path, was used. Backups have these. */
  usedSignInLinks: 'used-sign-in-link/',
  /** Encrypted bodies: each webhook's URL and signing secret. */
  webhooks: 'secret/webhook/',
  /** Values: how far each webhook has been delivered. */
  webhookProgress: 'webhook-progress/',
  /** Bodies: the buyers and staff notes of a hundred orders each. */
  buyers: 'buyers/',
  /** Values: the numbers of the orders whose buyers were erased, for the body of buyers whose path follows. */
  erasures: 'erased/',
  /** Value: how far the buyers of earlier orders have been filled in from Stripe. */
  buyerBackfill: 'store/buyer-backfill',
  /** Value: true once an order has been rebuilt from Stripe, and so has a second number. */
  hasRebuiltOrders: 'store/has-rebuilt-orders',
  /** Encrypted body: the Stripe API key and the email account. */
  storeSecrets: 'secret/store',
  /** Body: the online store's settings. Value: its tags and currency. The shop has a store if this record exists. */
  storeSettings: 'store/settings',
  /** Values: the saved listings without their long texts. A deleted or merged listing leaves a redirect here. */
  listings: 'store/listing/',
  /** Bodies: the long texts of the listings that were saved together. */
  listingTexts: 'store/listing-texts/',
  /** Value: whether an older store's products have yet to be grouped. Every change of a listing rewrites it. */
  listingState: 'store/listing-state',
  /** Values: the descriptions of single SKUs. */
  descriptions: 'store/description/',
  /** Bodies: the images that were saved for a SKU. The next four prefixes are part of this one. */
  images: 'store/image/',
  /** Bodies: the images that were uploaded for listings. */
  imageUploads: 'store/image/upload/',
  /** Bodies: the thumbnails of images. */
  imageThumbnails: 'store/image/thumbnail/',
  /** Values: the dimensions of images, such as `1600x1200`. */
  imageSizes: 'store/image/size/',
  /** Values: since when no listing has used an image, in ms since 1970. */
  unusedImages: 'store/image/unused/',
  /** Bodies: the store's own images, such as its logo. */
  brandImages: 'store/brand-image/',
  /** Value: how far Stripe's events have been handled. */
  stripeFeed: 'store/stripe-feed',
  /** Value: how many reads were sent to Stripe on each recent day. */
  stripeUsage: 'store/stripe-usage',
  /** Value: what is currently wrong with Stripe. */
  stripeProblems: 'store/stripe-problems',
  /** Value: the outcome of the last reconciliation. */
  reconciliation: 'store/reconciliation',
  /** Value: the payments whose orders were lost and couldn't be rebuilt. */
  lostPayments: 'store/lost-payments',
  /** Value: the orders whose refunds Stripe holds, because the balance is too low. */
  waitingRefunds: 'store/waiting-refunds',
  /** Values: the further pages of that list. */
  moreWaitingRefunds: 'store/more-waiting-refunds/',
  /** Value: whether test orders have to be voided. */
  testOrders: 'store/test-orders',
  /** Bodies: the queued, sent and failed emails of 100 orders each. Values: whether any are queued or have failed. */
  emailOutbox: 'store/email/outbox/',
  /** Value: the position of the last order event whose emails are in the outbox. */
  emailPosition: 'store/email/position',
  /** Like `emailOutbox`, for cancellation emails and repeats. */
  emailExtraOutbox: 'store/email/extra-outbox/',
  /** Like `emailExtraOutbox`, for the messages that staff write. */
  emailMessageOutbox: 'store/email/message-outbox/',
  /** Value: like `emailPosition`, for cancellations. In an old shop, it may be missing or behind. */
  emailCancellationPosition: 'store/email/cancellation-position',
  /** Body: what the seller has been emailed about, and when. */
  emailNotices: 'store/email/notices',
  /** Value: what is currently wrong with sending email. */
  emailProblems: 'store/email/problems',
} as const

/** The value of a record under `recordPaths.secretKeys`, as JSON. */
export interface SecretKeyInfo {
  /** False if the owner's token is short enough to be guessed. Backups then leave the key out. */
  readonly isBackedUp: boolean
}

/** Identifies a body. `id` is `term-serial`, `size` excludes the salt, and `hash` covers salt and body. */
export interface BodyRef {
  readonly id: string
  readonly size: number
  readonly hash: string
}

export const bodyIdPattern = /^\d{1,15}-\d{1,15}$/

/** Sets a record, or deletes it if it has neither a value nor a body. */
export interface RecordChange {
  readonly path: string
  /** Always a string, because the SQL views find orders by searching each log line for `"number":`. */
  readonly value?: string | undefined
  readonly body?: BodyRef | undefined
}

/** A log entry that changes several records at once. `serial` is the last one that the leader had given to a body. */
export interface RecordsLogEvent {
  type: 'records'
  serial: number
  changes: readonly RecordChange[]
  at: number
  key: string
}

export interface StoredRecord extends RecordChange {
  /** The index of the log entry that last wrote the record. */
  readonly version: number
}

/** A request to set a record, or to delete it if it has neither a value nor a body. */
export interface RecordWrite<Body = Buffer> {
  readonly path: string
  readonly value?: string | undefined
  readonly body?: Body | undefined
  /** The write fails with `CHANGED` unless the record has this version. 0 means that it must not exist. */
  readonly ifVersion?: number | undefined
}

/** A replica's response to `GET /records`. */
export interface RecordUpdates {
  /** The response reflects the log up to this index. */
  readonly index: number
  /** True if `records` has all records, rather than those that changed after the requested index. */
  readonly isSnapshot: boolean
  readonly records: readonly StoredRecord[]
  readonly deletedPaths: readonly string[]
  /** The leader that this replica knows of, as in `ReplicaStatus`. */
  readonly leader: string | null
  /** Identifies the data directory or database that the replica runs on. Null until it is known. */
  readonly location: string | null
  /** The bodies that this replica has found to be lost. */
  readonly lostBodyIds?: readonly string[]
  /** Only with PostgreSQL: whether another server has forwarded commands to this replica. */
  readonly hasOtherServers?: true | undefined
}

/** The `cause` of a `NO_QUORUM` error if every replica has responded, and none has an intact copy of a body. */
export const bodyLostCause = 'body-lost'

interface RecordLookup {
  get(path: string): StoredRecord | undefined
}

/** Returns the write that notes the loss of a body. The note outlasts the body's replacement. */
export function createBodyLossWrite(path: string, { id }: BodyRef, at: number): RecordWrite {
  return { path: recordPaths.bodyLosses + path, value: JSON.stringify({ id, at }) }
}

/** Returns when a record last lost its body, in ms since 1970, or null if it never has. */
export function getBodyLoss(records: RecordLookup, path: string): { at: number; isReplaced: boolean } | null {
  const value = records.get(recordPaths.bodyLosses + path)?.value
  if (value === undefined) return null

  const { id, at } = JSON.parse(value)
  return { at, isReplaced: records.get(path)?.body?.id !== id }
}

/** Whether the record's current body has been noted as lost. */
export function isBodyLost(records: RecordLookup, path: string): boolean {
  return getBodyLoss(records, path)?.isReplaced === false
}

type WriteHeader = Omit<RecordWrite, 'body'> & { readonly bodySize?: number | undefined }

/** Encodes the body of `POST /records`: one line of JSON, followed by the bodies. `key` is the idempotency key. */
export function encodeRecordWrites(key: string, writes: readonly RecordWrite[]): Buffer {
  const headers = writes.map(({ body, ...write }): WriteHeader => ({ ...write, bodySize: body?.length }))
  const bodies = writes.flatMap(({ body }) => (body === undefined ? [] : [body]))

  return Buffer.concat([Buffer.from(`${JSON.stringify({ key, headers })}\n`), ...bodies])
}

/** Reads only the first line of `bytes`. `getBody` is told where each body is in the whole request. */
export function decodeRecordWrites<Body>(
  bytes: Buffer,
  getBody: (offset: number, length: number) => Body,
): { key: string; writes: RecordWrite<Body>[] } {
  let offset = bytes.indexOf('\n') + 1
  const { key, headers }: { key: string; headers: WriteHeader[] } = JSON.parse(bytes.toString('utf8', 0, offset))

  const writes = headers.map(({ bodySize, ...write }) => {
    if (bodySize === undefined) return write

    const body = getBody(offset, bodySize)
    offset += bodySize
    return { ...write, body }
  })

  return { key, writes }
}
