import type { Service } from '@bazaar/service'
import type { FastifyInstance, FastifyRequest } from 'fastify'

/** Adds routes whose body is a buffer, whatever its content type. An empty body is undefined. */
export function registerRawBodyRoutes(app: Service, register: (scope: FastifyInstance) => void): void {
  // A body parser applies to a whole scope, so these routes need their own.
  void app.register(async scope => {
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('*', { parseAs: 'buffer' }, (_request: FastifyRequest, bytes: Buffer, done) =>
      done(null, bytes),
    )

    register(scope)
  })
}
