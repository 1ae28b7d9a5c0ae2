import Type, { type Static, type TSchema } from 'typebox'

/** Why a backup failed, or why a bucket can't be used. */
export const BackupFailureCause = Type.Enum(
  [
    'credentials-rejected',
    'credentials-locked',
    'access-denied',
    'bucket-missing',
    'private-address',
    'unreachable',
    'not-writable',
    'disk-full',
    'damaged',
    'shop-unavailable',
    'cleanup-failed',
    'interrupted',
    'other',
  ],
  { description: 'New values may be added.' },
)

export type BackupFailureCause = Static<typeof BackupFailureCause>

const orNull = <Schema extends TSchema>(schema: Schema) => Type.Union([schema, Type.Null()])
const timestamp = (meaning: string) => Type.String({ description: `${meaning}, in ISO 8601.` })

const bucketMembers = {
  endpoint: Type.String({ maxLength: 300, description: "The provider's S3 endpoint. Empty for Amazon S3." }),
  region: Type.String({ maxLength: 64, description: 'Empty for `us-east-1`, which most other providers accept too.' }),
  bucket: Type.String({ minLength: 1, maxLength: 255 }),
  prefix: Type.String({ maxLength: 300, description: 'The folder in the bucket. Empty for the top level.' }),
  accessKeyId: Type.String({ minLength: 1, maxLength: 256 }),
}

/** An S3-compatible bucket, without its secret. */
export const BackupBucket = Type.Object({
  ...bucketMembers,
  accessKeyId: Type.String({ description: "Empty if it was saved with another owner's token." }),
})

/** The body of `PUT /backups/destination`. */
export const BackupBucketChange = Type.Object(
  {
    ...bucketMembers,
    endpoint: Type.Optional(bucketMembers.endpoint),
    region: Type.Optional(bucketMembers.region),
    prefix: Type.Optional(bucketMembers.prefix),
    secretAccessKey: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 256,
        writeOnly: true,
        description: 'Omit it to keep the saved one. In that case, `endpoint` and `accessKeyId` must be unchanged.',
      }),
    ),
  },
  { additionalProperties: false },
)

export const BackupFailure = Type.Object({
  at: timestamp('When the attempt failed'),
  cause: BackupFailureCause,
  message: Type.String({ description: 'The problem and its fix, in English.' }),
  detail: Type.String({ description: 'What the storage provider or the operating system reported.' }),
})

export const BackupListEntry = Type.Object({
  name: Type.String(),
  madeAt: timestamp('When the backup was made'),
  size: Type.Integer({ description: 'In bytes.' }),
})

/** A place that gets a backup every night. */
export const BackupDestinationStatus = Type.Object({
  source: Type.Enum(['admin', 'option'], {
    description: 'Set with `PUT /backups/destination`, or with `--backup-to`.',
  }),
  location: Type.String({
    description: 'A directory, or a URL such as `s3://bucket/shop`, in the form that `bazaar restore` accepts.',
  }),
  bucket: orNull(BackupBucket),
  isRunning: Type.Boolean({ description: 'True while a backup is being made, or is about to start.' }),
  lastSuccessAt: orNull(timestamp('When the last verified backup was made')),
  lastError: orNull(BackupFailure),
  nextAt: orNull(timestamp('When the next backup or retry is due')),
  backups: Type.Array(BackupListEntry, { description: 'The backups stored there as of the last run, newest first.' }),
})

/** The response to `GET /backups`. */
export const BackupStatus = Type.Object({
  lastAt: orNull(timestamp('When the shop was last backed up in any way')),
  isPaused: Type.Boolean({ description: 'A restored or copied shop makes no backups until it is confirmed.' }),
  destinations: Type.Array(BackupDestinationStatus, { description: 'At most one for each `source`.' }),
})

export type BackupBucket = Static<typeof BackupBucket>
export type BackupBucketChange = Static<typeof BackupBucketChange>
export type BackupFailure = Static<typeof BackupFailure>
export type BackupListEntry = Static<typeof BackupListEntry>
export type BackupDestinationStatus = Static<typeof BackupDestinationStatus>
export type BackupStatus = Static<typeof BackupStatus>
