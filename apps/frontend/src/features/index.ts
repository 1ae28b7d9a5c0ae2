import type { FeatureConfig, FeatureFactory, FeatureSetup } from '../wiring/feature.ts'
import { setUpAlerts } from './alerts/index.ts'
import { setUpBackups } from './backups/index.ts'
import { setUpClassroom } from './classroom/index.ts'
import { setUpOnlineStore } from './online-store/index.ts'
import { setUpWebhooks } from './webhooks/index.ts'

/** The order decides which feature gets `/`, and the order of routes, of `/metrics`, and of equally ranked alerts. */
const featureSetups: readonly FeatureSetup[] = [
  setUpWebhooks,
  setUpAlerts,
  setUpBackups,
  setUpOnlineStore,
  setUpClassroom,
]

/** Lets each feature read its settings and files, and returns those that this shop has. */
export async function setUpFeatures(
  config: FeatureConfig,
  env: Readonly<Record<string, string | undefined>>,
): Promise<FeatureFactory[]> {
  const factories = await Promise.all(featureSetups.map(setUp => setUp(config, env)))
  return factories.filter(factory => factory !== null)
}
