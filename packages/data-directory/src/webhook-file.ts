import { join } from 'node:path'
import { readJsonFile, updateJsonFile } from './files.ts'

/** A URL to which the shop posts every order change. `hooks.json` fixes the field names. Times are in ms since 1970. */
export interface StoredWebhook {
  url: string
  /** The secret that signs the webhook's requests: `whsec_` followed by random bytes in base64. */
  secret: string
  /** A random ID that changes when the webhook is resumed. A delivery loop with the old ID can't save its progress. */
  edition: string
  /** True if the owner allows `url` to point to this server or to a private network. */
  mayBeInside: boolean
  /** The ID of the last event that the receiver accepted. `afterAt` is the time of that event. */
  after: number
  afterAt?: number
  /** The event whose delivery keeps failing. With `isStopped`, it isn't retried until `bazaar hooks resume`. */
  stuck?: { position: number; order: number; since: number; attempts: number; reason: string; isStopped: boolean }
}

export const webhooksFilePath = (dataDir: string): string => join(dataDir, 'hooks.json')

export const readWebhooks = (dataDir: string): Promise<StoredWebhook[]> => readJsonFile(webhooksFilePath(dataDir), [])

export function updateWebhooks<Result>(dataDir: string, edit: (webhooks: StoredWebhook[]) => Result): Promise<Result> {
  return updateJsonFile(webhooksFilePath(dataDir), () => readWebhooks(dataDir), edit)
}
