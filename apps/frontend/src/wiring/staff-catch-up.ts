import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import fastifyPlugin from 'fastify-plugin'
import type { AccessControl } from '../auth/access-control.ts'
import type { ProductCache } from '../products/cache.ts'
import type { RecordStore } from '../records/record-store.ts'

/** Orders are always current, and the rest describes only this server. */
const exemptRoutePattern = /^(\/page)?\/(orders|ready|health|metrics|cluster)\b/

interface StaffCatchUpDeps {
  readonly access: Pick<AccessControl, 'isAuthenticated' | 'rejectUnknownToken'>
  readonly records: Pick<RecordStore, 'hasOtherServers' | 'catchUp' | 'index'>
  readonly cache: Pick<ProductCache, 'requireIndex'>
}

/**
 * Lets a request with a token see everything that other servers on the same database have confirmed. A load balancer
 * may have sent the admin's previous request to one of them.
 */
export const catchUpForStaff = fastifyPlugin<StaffCatchUpDeps>(async (app: Service, deps) => {
  const { access, records, cache } = deps

  const catchUp = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    if (await records.catchUp()) cache.requireIndex(records.index)

    // The token may turn out to have been removed.
    if (!request.routeOptions.config.ignoresInvalidToken) access.rejectUnknownToken(request, reply)
  }

  app.addHook('preHandler', (request, reply, done) => {
    const mayTrail = records.hasOtherServers && access.isAuthenticated(request)
    if (!mayTrail || exemptRoutePattern.test(request.routeOptions.url ?? '')) done()
    else catchUp(request, reply).then(() => done(), done)
  })
})
