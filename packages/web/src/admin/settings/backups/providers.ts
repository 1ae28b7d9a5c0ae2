import type { BackupBucket } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'

export interface StorageProvider {
  readonly name: string
  /** Where the owner finds the form's values. */
  readonly instructions: string
  /** An example for each field that the provider needs. The server derives the rest. */
  readonly examples: { readonly endpoint?: string; readonly region?: string }
}

export const storageProviders = {
  backblaze: {
    name: 'Backblaze B2',
    instructions: t(
      'In Backblaze, create a private bucket and copy its endpoint. Set its lifecycle to “Keep only the last version”, or Backblaze keeps every deleted backup. Then add an application key with read and write access to it. Enter the keyID as the access key ID, and the applicationKey as the secret.',
    ),
    examples: { endpoint: 's3.eu-central-003.backblazeb2.com' },
  },
  cloudflare: {
    name: 'Cloudflare R2',
    instructions: t(
      'In Cloudflare, create an R2 bucket and an API token with the “Object Read & Write” permission. Cloudflare then shows the endpoint and both parts of the access key.',
    ),
    examples: { endpoint: 'https://….r2.cloudflarestorage.com' },
  },
  amazon: {
    name: 'Amazon S3',
    instructions: t(
      'In AWS, create a private S3 bucket. Then create an access key for an IAM user who can read, write, list, and delete files in it.',
    ),
    examples: { region: 'eu-central-1' },
  },
  other: {
    name: t('Other'),
    instructions: t(
      'With any S3-compatible provider, create a private bucket and an access key that can read, write, list, and delete files in it.',
    ),
    examples: { endpoint: 'https://s3.example.com', region: 'us-east-1' },
  },
} satisfies Record<string, StorageProvider>

export type StorageProviderId = keyof typeof storageProviders

export function detectProvider({ endpoint }: BackupBucket): StorageProviderId {
  if (endpoint === '') return 'amazon'
  if (endpoint.endsWith('.backblazeb2.com')) return 'backblaze'
  return endpoint.endsWith('.r2.cloudflarestorage.com') ? 'cloudflare' : 'other'
}
