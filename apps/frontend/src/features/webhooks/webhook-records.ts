import { type RecordWrite, recordPaths, type StoredRecord } from '@bazaar/contract'
import type { WebhookDefinition, WebhookProgress, WebhookRemoval } from '@bazaar/data-directory'
import type { SharedState } from '../../records/shared-state.ts'
import type { SharedWebhooks, WebhookChange } from './merge.ts'

/**
 * When a webhook is removed, its progress record stays and gets this value. That record's body then holds the encrypted
 * hash of the webhook's URL.
 */
const removedValue = 'removed'

/** Failure reasons, or parts of them, that can't contain the receiver's host or address. */
const publicReasonPattern = /^answered \d+$|^no response.*|in this server's own network$|\bE[A-Z_]{4,}\b/

/** The webhooks in the records at one moment, with the version of each one's progress record. */
export interface WebhookSnapshot extends SharedWebhooks {
  readonly versions: ReadonlyMap<string, number>
}

/** Stores each webhook as two records: its encrypted definition, and its progress. */
export class WebhookRecords {
  readonly #shared: SharedState
  /** Decrypted bodies by path. They never change, although the progress beside them does. */
  readonly #secrets = new Map<string, unknown>()

  constructor(shared: SharedState) {
    this.#shared = shared
  }

  async read(): Promise<WebhookSnapshot> {
    const webhooks: SharedWebhooks['webhooks'][number][] = []
    const removals: WebhookRemoval[] = []
    const versions = new Map<string, number>()

    for (const record of this.#shared.records.list(recordPaths.webhookProgress)) {
      const id = record.path.slice(recordPaths.webhookProgress.length)
      versions.set(id, record.version)

      if (record.value === removedValue) {
        this.#secrets.delete(recordPaths.webhooks + id)
        removals.push({ id, urlHash: await this.#readUrlHash(record) })
      } else {
        const definition = await this.#readSecret<WebhookDefinition>(recordPaths.webhooks + id)
        webhooks.push({ id, definition, progress: JSON.parse(record.value as string) })
      }
    }

    return { webhooks, removals, versions }
  }

  /** @throws BazaarError `CHANGED` if another server has changed one of the webhooks since `snapshot` was read */
  async write(changes: readonly WebhookChange[], snapshot: WebhookSnapshot): Promise<void> {
    const { records, pause } = this.#shared
    const writes: RecordWrite[] = []
    for (const change of changes) writes.push(...(await this.#toWrites(change, snapshot.versions.get(change.id) ?? 0)))

    await records.write([...writes, ...pause.createLocationWrites()])
  }

  async #toWrites(change: WebhookChange, ifVersion: number): Promise<RecordWrite[]> {
    const { vault } = this.#shared
    const definitionPath = recordPaths.webhooks + change.id
    const path = recordPaths.webhookProgress + change.id

    if (change.type === 'remove') {
      const body = change.urlHash === undefined ? {} : await vault.encrypt(path, change.urlHash)
      return [{ path: definitionPath }, { ...body, path, value: removedValue, ifVersion }]
    }

    const progressWrite = { path, value: encodeProgress(change.progress), ifVersion }
    if (change.type === 'progress') return [progressWrite]
    return [await vault.encrypt(definitionPath, change.definition), progressWrite]
  }

  /** A locked hash is returned as '', which matches no URL, but keeps the record from being overwritten. */
  async #readUrlHash({ path, body }: StoredRecord): Promise<string | undefined> {
    return body === undefined ? undefined : ((await this.#readSecret<string>(path)) ?? '')
  }

  async #readSecret<Data>(path: string): Promise<Data | null> {
    if (this.#secrets.has(path)) return this.#secrets.get(path) as Data

    const secret = await this.#shared.vault.read<Data>(path)
    if (secret === null || secret.isLocked) return null

    this.#secrets.set(path, secret.data)
    return secret.data
  }
}

/** A value stays in the log forever, so it omits the text of network errors, which name the receiver. */
function encodeProgress({ stuck, ...progress }: WebhookProgress): string {
  if (stuck === undefined) return JSON.stringify(progress)

  const reason = publicReasonPattern.exec(stuck.reason)?.[0] ?? 'the request failed'
  return JSON.stringify({ ...progress, stuck: { ...stuck, reason } })
}
