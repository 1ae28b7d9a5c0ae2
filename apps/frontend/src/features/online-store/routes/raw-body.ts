import { createRequestValidator } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import type { PublicApp } from '../../../http/public-app.ts'
import { skipValidation } from '../../../http/route-options.ts'
import { takeUploadsInTurns } from './upload-turns.ts'

/** Makes the body of every route in this scope a buffer, whatever its content type. An empty body is undefined. */
export function acceptRawBodies(scope: PublicApp): void {
  takeUploadsInTurns(scope)
  scope.removeAllContentTypeParsers()
  scope.addContentTypeParser('*', { parseAs: 'buffer' }, (_request: FastifyRequest, bytes: Buffer, done) =>
    done(null, bytes),
  )

  // A JSON schema can describe a file, but can't validate it.
  scope.setValidatorCompiler(({ schema, httpPart }) =>
    httpPart === 'querystring' || httpPart === 'params' ? createRequestValidator(schema, httpPart) : skipValidation(),
  )
}
