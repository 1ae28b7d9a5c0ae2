import type { Alert } from '@bazaar/contract'
import type { StoredWebhook } from '@bazaar/data-directory'

/** How long deliveries fail before they have an alert, so that a receiver can restart unnoticed. */
export const webhookGraceMs = 30_000

export function getWebhookAlerts(webhooks: readonly Pick<StoredWebhook, 'url' | 'stuck'>[], now: number): Alert[] {
  return webhooks.flatMap(({ url, stuck }): Alert[] => {
    if (stuck === undefined || (!stuck.isStopped && Math.abs(now - stuck.since) < webhookGraceMs)) return []

    // The alert names only the host, because the rest of the URL may be a secret.
    const { host } = new URL(url)
    const message = stuck.isStopped
      ? `The webhook to ${host} has stopped (${stuck.reason}). Fix the receiver, then see bazaar hooks to resume or remove it.`
      : `The webhook to ${host} is failing (${stuck.reason}). Fix the receiver; deliveries are retried. See bazaar hooks.`

    const since = new Date(stuck.since).toISOString()
    const cause = stuck.isStopped ? 'stopped' : 'failing'
    return [{ kind: 'webhook-stuck', since, cause, subject: host, detail: stuck.reason, message }]
  })
}
