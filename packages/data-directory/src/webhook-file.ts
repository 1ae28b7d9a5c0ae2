import { join } from 'node:path'
import { readJsonFile, updateJsonFile } from './files.ts'

/** A webhook: a URL to which the shop posts each change of an order. Times are in ms since 1970. */
export interface StoredWebhook {
  url: string
  /** The secret with which the shop signs the webhook's requests: `whsec_` and random bytes in base64. */
  secret: string
  /** A random id, renewed when the owner resumes the webhook. A delivery loop with the old id can no longer save its progress. */
  edition: string
  /** True if the owner allows `url` to point to this machine or to a private network. */
  mayBeInside: boolean
  /** The id of the last event that the webhook's receiver has accepted. `afterAt` is the time of that event. */
  after: number
  afterAt?: number
  /** The event whose delivery keeps failing. With `isStopped`, there are no more retries until `bazaar hooks resume`. */
  stuck?: { position: number; order: number; since: number; attempts: number; reason: string; isStopped: boolean }
}

export const webhooksFilePath = (data: string): string => join(data, 'hooks.json')

export const readWebhooks = (data: string): Promise<StoredWebhook[]> => readJsonFile(webhooksFilePath(data), [])

export function updateWebhooks<Result>(data: string, edit: (hooks: StoredWebhook[]) => Result): Promise<Result> {
  return updateJsonFile(webhooksFilePath(data), () => readWebhooks(data), edit)
}
