import { BazaarError } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import fastifyPlugin from 'fastify-plugin'

interface QuerySchema {
  properties?: Record<string, { type?: string }>
  additionalProperties?: boolean
}

const wholeNumberPattern = /^(0|[1-9][0-9]{0,15})$/
const falsePattern = /^(false|0)$/i

/** Matches Unicode bidirectional control characters, which can make text display misleadingly. */
const bidiControlPattern = /[\u202a-\u202e\u2066-\u2069]/g

/** Parses a query's integers and flags, and rejects unknown parameters, so a typo like `?limt=5` isn't ignored. */
export const queryParser = fastifyPlugin(async (app: Service) => {
  app.addHook('onRoute', route => {
    const { properties = {}, additionalProperties = false } = (route.schema?.querystring ?? {}) as QuerySchema
    const isStrict = !route.schema?.hide && !additionalProperties

    const parseQuery = (request: FastifyRequest, _reply: FastifyReply, done: (error?: Error) => void) => {
      if (!request.url.includes('?')) return done()

      const query = request.query as Record<string, unknown>
      for (const name of Object.keys(query)) {
        const schema = properties[name]
        if (schema === undefined && isStrict) {
          return done(new BazaarError('INVALID', `querystring.${name.slice(0, 80)} is not a known field`))
        }

        query[name] = parseValue(query[name], schema?.type)
      }

      done()
    }

    route.preValidation = [parseQuery, ...[route.preValidation ?? []].flat()]
  })
})

function parseValue(value: unknown, type: string | undefined): unknown {
  if (type === 'integer' && wholeNumberPattern.test(String(value))) return Number(value)
  // A flag without a value, as in `?offSale`, is true.
  if (type === 'boolean' && typeof value === 'string') return !falsePattern.test(value)
  return typeof value === 'string' ? value.replace(bidiControlPattern, '') : value
}
