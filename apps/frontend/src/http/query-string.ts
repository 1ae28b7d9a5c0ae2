import { BazaarError, takeCharacters } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import fastifyPlugin from 'fastify-plugin'

interface QuerySchema {
  properties?: Record<string, { type?: string }>
  additionalProperties?: boolean
}

const numberPattern = /^-?(0|[1-9][0-9]{0,15})(\.[0-9]+)?$/

/** A flag without a value, as in `?offSale`, is true. */
const truePattern = /^(|true|t|yes|y|on|1)$/i
const falsePattern = /^(false|f|no|n|off|0)$/i

/** Matches Unicode bidirectional control characters, which can make text display misleadingly. */
const bidiControlPattern = /[\u202a-\u202e\u2066-\u2069]/g

/** Parses a query's numbers and flags, and rejects unknown parameters, so a typo like `?limt=5` isn't ignored. */
export const queryParser = fastifyPlugin(async (app: Service) => {
  app.addHook('onRoute', route => {
    const { properties = {}, additionalProperties = false } = (route.schema?.querystring ?? {}) as QuerySchema
    const isStrict = !route.schema?.hide && !additionalProperties

    const parseQuery = (request: FastifyRequest, _reply: FastifyReply, done: (error?: Error) => void) => {
      if (!request.url.includes('?')) return done()

      const query = request.query as Record<string, unknown>
      for (const name of Object.keys(query)) {
        const schema = Object.hasOwn(properties, name) ? properties[name] : undefined
        if (schema === undefined && isStrict) {
          return done(new BazaarError('INVALID', `querystring.${takeCharacters(name, 80)} is not a known field`))
        }

        const value = query[name] as string | string[]
        const parse = (text: string) => parseValue(text, schema?.type)
        query[name] = Array.isArray(value) ? value.map(parse) : parse(value)
      }

      done()
    }

    route.preValidation = [parseQuery, ...[route.preValidation ?? []].flat()]
  })
})

/** Text that doesn't fit the type stays text, so that the route's schema rejects it and says what it expects. */
function parseValue(text: string, type: string | undefined): string | number | boolean {
  if ((type === 'integer' || type === 'number') && numberPattern.test(text)) return Number(text)
  if (type === 'boolean' && truePattern.test(text)) return true
  if (type === 'boolean' && falsePattern.test(text)) return false
  return text.replace(bidiControlPattern, '')
}
