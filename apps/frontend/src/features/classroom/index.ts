import type { Core } from '../../wiring/create-components.ts'
import type { Feature } from '../../wiring/feature.ts'
import { classroomRoutes } from './routes.ts'

/** The pages of a lesson. `getUrl` returns the URL that students open on their phones. */
export function createClassroomFeature(core: Core, getUrl: () => string): Feature {
  const { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, dataDirectory, supervisor } =
    core
  const deps = { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, dataDirectory, getUrl }

  return {
    addPages(app) {
      if (supervisor !== null) app.register(classroomRoutes, { ...deps, supervisor })
    },
  }
}
