import { recordPaths } from '@bazaar/contract'
import { readLocalWebhooks, readWebhooks } from '@bazaar/data-directory'
import { BacklogAge } from '../../cluster/backlog-age.ts'
import type { SharedState } from '../../records/shared-state.ts'
import type { Feature, FeatureSetup } from '../../wiring/feature.ts'
import type { FeatureContext } from '../../wiring/feature-context.ts'
import { getWebhookAlerts } from './alerts.ts'
import { WebhookBacklog } from './backlog.ts'
import { WebhookDispatcher } from './dispatcher.ts'

/** Delivers order events to the owner's webhooks. */
export const setUpWebhooks: FeatureSetup = () => createWebhooksFeature

function createWebhooksFeature(core: FeatureContext): Feature {
  const webhooks = new WebhookDispatcher(core)
  const backlog = new WebhookBacklog(core)
  const backlogAge = new BacklogAge('webhook events', (endIndex, signal) => backlog.findOldest(endIndex, signal), core)

  return {
    addMetrics({ gauge }) {
      gauge('bazaar_hooks_stuck', 'Webhooks whose deliveries are failing.', () => webhooks.failingCount)
      gauge('bazaar_webhook_backlog_age_seconds', 'Age of the oldest event that a webhook has yet to accept.', () =>
        backlogAge.read(),
      )
    },
    alertSources: [async () => getWebhookAlerts((await readLocalWebhooks(core.dataDirectory)).webhooks, Date.now())],
    isInUse: () => hasWebhooks(core.shared, core.dataDirectory),
    runOnceLoaded: signal => webhooks.share(signal),
    runOnceServing(_readIndex, signal) {
      backlogAge.start(signal)
      webhooks.deliver(signal)
    },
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
