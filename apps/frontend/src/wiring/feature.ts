import type { frontendSettings, SettingValues } from '@bazaar/contract'
import type { KeyPairFiles } from '@bazaar/data-directory'
import type { MetricsRegistry, Service } from '@bazaar/service'
import type { AlertSource } from '../cluster/alert-center.ts'
import type { PublicApp } from '../http/public-app.ts'
import type { StoreHooks } from '../store/hooks.ts'
import type { FeatureContext } from './feature-context.ts'

/** The shop's settings, which a feature sees before the core exists. */
export interface FeatureConfig extends SettingValues<typeof frontendSettings> {
  readonly dataDirectory: string
  /** Null without HTTPS. */
  readonly keyPair: KeyPairFiles | null
  readonly isClassroom: boolean
  /** The names in `--machines`, in their order. */
  readonly nodeNames: readonly string[]
}

/**
 * A feature's entry in `features/index.ts`. It runs before the port opens, and reads the feature's own environment
 * variables and files. It returns null if this shop doesn't have the feature.
 */
export type FeatureSetup = (
  config: FeatureConfig,
  env: Readonly<Record<string, string | undefined>>,
) => FeatureFactory | null | Promise<FeatureFactory | null>

export type FeatureFactory = (core: FeatureContext) => Feature

/**
 * The core looks up products and places orders. A feature is an optional part that is added to it, such as the online
 * store. The core calls these members, and background work ends when its `signal` aborts.
 *
 * To add one, create a folder in `features/` whose `index.ts` exports a `FeatureSetup`, and add that to the list in
 * `features/index.ts`. `features/backups/index.ts` is a short example.
 */
export interface Feature {
  /** Registers the feature's API routes. Each also needs a line in `packages/contract/src/routes/route-map.ts`. */
  addRoutes?(app: PublicApp): void
  /**
   * Adds `/` and the pages that go with it. Of several features, the last one gets `/`; without any, it's the admin.
   */
  addHomePage?(app: PublicApp): void
  /** Adds routes to the internal socket, which only the CLI and the supervisor reach. */
  addInternalRoutes?(app: Service): void
  addMetrics?(metrics: MetricsRegistry): void
  /** Each lists some of the alerts that `GET /alerts` shows. */
  alertSources?: readonly AlertSource[]
  /** Whether the feature acts on the outside world, so that a copy of the shop has to pause. */
  isInUse?(): boolean | Promise<boolean>
  /** Only the online store has these. */
  storeHooks?: StoreHooks

  // The rest is in the order in which a frontend starts and stops.

  /** Background work that starts with the process, even if no replica responds. */
  runFromStart?(signal: AbortSignal): Promise<void>
  /** Reads the feature's records. Requests that depend on any records wait for this. */
  load?(): Promise<void>
  /** Background work that starts once the records are loaded. */
  runOnceLoaded?(signal: AbortSignal): Promise<void>
  /** Background work that starts once this server takes orders. The log ended at `readIndex` then. */
  runOnceServing?(readIndex: number, signal: AbortSignal): Promise<void> | void
  /** Runs after the signal has aborted, and before the connections to the other services close. */
  stop?(): Promise<void>
}
