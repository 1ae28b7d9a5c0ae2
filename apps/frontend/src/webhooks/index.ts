import { recordPaths } from '@bazaar/contract'
import { readLocalWebhooks, readWebhooks } from '@bazaar/data-directory'
import type { Core } from '../core/core.ts'
import type { Feature } from '../core/feature.ts'
import type { SharedState } from '../records/shared-state.ts'
import { getWebhookAlerts } from './alerts.ts'
import { WebhookDispatcher } from './dispatcher.ts'

/** Delivers order events to the owner's webhooks. */
export function createWebhooksFeature(core: Core): Feature {
  const webhooks = new WebhookDispatcher(core)

  return {
    addMetrics: ({ gauge }) =>
      gauge('bazaar_hooks_stuck', 'Webhooks whose deliveries are failing.', () => webhooks.failingCount),
    alertSources: [async () => getWebhookAlerts((await readLocalWebhooks(core.dataDirectory)).webhooks, Date.now())],
    isInUse: () => hasWebhooks(core.shared, core.dataDirectory),
    runOnceLoaded: signal => webhooks.share(signal),
    runOnceServing: (_readIndex, signal) => webhooks.deliver(signal),
    stop: () => webhooks.stop(),
  }
}

/** Whether the shop has webhooks, in its records or in a file that has yet to be imported. */
async function hasWebhooks({ records }: SharedState, dataDirectory: string): Promise<boolean> {
  if (records.list(recordPaths.webhooks).length > 0) return true

  // An unreadable file may have webhooks, too.
  return readWebhooks(dataDirectory).then(
    webhooks => webhooks.length > 0,
    () => true,
  )
}
