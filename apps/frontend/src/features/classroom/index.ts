import type { Feature } from '../../wiring/feature.ts'
import type { FeatureContext } from '../../wiring/feature-context.ts'
import { classroomRoutes } from './routes.ts'

/** The pages of a lesson. `getUrl` returns the URL that students open on their phones. */
export function createClassroomFeature(core: FeatureContext, getUrl: () => string): Feature {
  const { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, dataDirectory, supervisor } =
    core
  const deps = { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, dataDirectory, getUrl }

  return {
    addHomePage(app) {
      if (supervisor !== null) app.register(classroomRoutes, { ...deps, supervisor })
    },
  }
}
