import type { MetricsRegistry, Service } from '@bazaar/service'
import type { AlertSource } from '../cluster/alert-center.ts'
import type { PublicApp } from '../http/public-app.ts'

/**
 * An optional part of the frontend, such as the online store. `frontend.ts` lists them, and the core calls these
 * members. Background work ends when its `signal` aborts.
 *
 * To add one, create a directory whose `index.ts` returns a `Feature`, and list it in `frontend.ts` and
 * `test/repo/imports.test.ts`.
 */
export interface Feature {
  /** Registers the plugins with the feature's API routes. */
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
