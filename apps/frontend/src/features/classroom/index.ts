import { getNetworkUrls } from '@bazaar/client'
import type { Feature, FeatureSetup } from '../../wiring/feature.ts'
import type { FeatureContext } from '../../wiring/feature-context.ts'
import { classroomRoutes } from './routes.ts'

/** The pages of a lesson. Only a classroom demo has them. */
export const setUpClassroom: FeatureSetup = ({ isClassroom, publicUrl, host, port, keyPair }) => {
  if (!isClassroom) return null

  const getUrl = () => publicUrl || (getNetworkUrls(host, port, keyPair !== null)[0] ?? '')
  return core => createClassroomFeature(core, getUrl)
}

/** `getUrl` returns the URL that students open on their phones. */
function createClassroomFeature(core: FeatureContext, getUrl: () => string): Feature {
  const { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, dataDirectory, supervisor } =
    core
  const deps = { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, dataDirectory, getUrl }

  return {
    addHomePage(app) {
      if (supervisor !== null) app.register(classroomRoutes, { ...deps, supervisor })
    },
  }
}
