import { randomUUID } from 'node:crypto'
import { BazaarError, maxGracePeriodSeconds, tokenPermissions } from '@bazaar/contract'
import {
  addToken,
  getTokenByName,
  hashToken,
  readTokens,
  readTokenUsage,
  removeToken,
  rotateToken,
} from '@bazaar/data-directory'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { SessionStore } from '../auth/session-store.ts'
import { idempotencyKeyHeader, parseIdempotencyKey } from '../http/idempotency-key.ts'
import { routeOptions } from '../http/route-options.ts'
import { dataEnvelope } from '../openapi/responses.ts'

const usualSeconds = 24 * 60 * 60

const Rights = Type.Array(Type.Union(tokenPermissions.map(right => Type.Literal(right))), {
  minItems: 1,
  maxItems: tokenPermissions.length,
  description: `a list of ${tokenPermissions.join(', ')}`,
})

const strict = { additionalProperties: false }
const text = Type.String()
const nameOrNull = Type.Union([text, Type.Null()], { description: "The name of the token; null for the owner's." })
const Body = Type.Object({ name: text, may: Rights }, strict)
const Seconds = Type.Integer({ minimum: 0, maximum: maxGracePeriodSeconds })
const RenewBody = Type.Object({ keepOldFor: Type.Optional(Seconds) }, strict)
const NewToken = Type.Object({ name: text, may: Type.Optional(Rights), token: text })
const Named = Type.Object({ name: text })

const Listed = Type.Object({
  name: text,
  may: Rights,
  since: text,
  lastUsed: Type.Union([text, Type.Null()], { description: 'The day of the last use, or null.' }),
  isPerson: Type.Boolean({ description: 'Whether it was made by an invitation.' }),
})

const InvitationBody = Type.Object(
  {
    name: Type.Optional(text),
    may: Type.Optional(Rights),
    validFor: Type.Optional(Seconds),
    wall: Type.Optional(Type.Boolean()),
  },
  strict,
)

const Invitation = Type.Object({ name: nameOrNull, until: text })

const SessionBody = Type.Object(
  { code: Type.String({ maxLength: 200 }), device: Type.Optional(Type.String({ maxLength: 100 })) },
  strict,
)

const ListedSession = Type.Object({
  id: text,
  name: nameOrNull,
  since: text,
  device: Type.Optional(text),
  isWall: Type.Optional(Type.Boolean()),
})

const ofTokens = { requires: 'owner' } as const
const isoOf = (ms: number): string => new Date(ms).toISOString()

export function registerAuthRoutes(app: Service, { dataDirectory, access }: AppDeps): void {
  const sessions = new SessionStore(dataDirectory)

  /** Awaits a change and reloads the tokens, so that the change is in effect before the client gets the response. */
  const changed = async <Result>(change: Promise<Result>): Promise<Result> => {
    const result = await change
    await access.reload()
    return result
  }

  app.get(
    '/tokens',
    routeOptions({
      ...ofTokens,
      id: 'listTokens',
      summary: 'List all tokens',
      response: dataEnvelope(Type.Array(Listed)),
    }),
    async () => {
      const [tokens, days] = await Promise.all([readTokens(dataDirectory), readTokenUsage(dataDirectory)])
      return {
        data: tokens.map(({ name, may, since, isPerson = false }) => {
          return { name, may, since: isoOf(since), lastUsed: days[name] ?? null, isPerson }
        }),
      }
    },
  )

  app.post(
    '/tokens',
    routeOptions({
      schema: { body: Body },
      ...ofTokens,
      id: 'addToken',
      summary: 'Make a token. Only this answer shows it.',
      requestExamples: { 'for a checkout': { name: 'checkout', may: ['orders'] } },
      response: dataEnvelope(NewToken),
    }),
    async ({ body: { name, may } }) => ({
      data: { name, may, token: await changed(addToken(dataDirectory, name, may)) },
    }),
  )

  app.post(
    '/tokens/:name/renew',
    routeOptions({
      schema: { params: Named, body: RenewBody },
      ...ofTokens,
      id: 'renewToken',
      summary: 'Replace a token by a new one',
      description:
        'The old token stops at once, or after `keepOldFor` seconds. Everybody who signed in with a link for this token is then signed out.',
      requestExamples: { 'the old token works for another day': { keepOldFor: 86_400 } },
      response: dataEnvelope(NewToken),
      errors: ['TOKEN_NOT_FOUND'],
    }),
    async ({ params: { name }, body: { keepOldFor } }) => ({
      data: { name, token: await changed(rotateToken(dataDirectory, name, keepOldFor)) },
    }),
  )

  app.delete(
    '/tokens/:name',
    routeOptions({
      schema: { params: Named },
      ...ofTokens,
      id: 'removeToken',
      summary: 'Delete a token',
      description: 'Everybody who signed in with a link for this token is then signed out.',
      response: dataEnvelope(Named),
      errors: ['TOKEN_NOT_FOUND'],
    }),
    async ({ params: { name } }) => {
      await changed(removeToken(dataDirectory, name))
      return { data: { name } }
    },
  )

  app.post(
    '/invitations',
    routeOptions({
      schema: { body: InvitationBody },
      ...ofTokens,
      id: 'invite',
      summary: 'Make a link that signs somebody in',
      description:
        'Add the `code` to the address of the shop: `https://shop.example/#code=…`. The link works once. It ends after a day, or after `validFor` seconds. For a new person, send `name` and `may`. For another link for the same person, send only `name`. Without `name`, the link gives all rights of the owner. `wall` is only for lessons (`bazaar up --class`).',
      requestExamples: {
        'a new person': { name: 'anna', may: ['orders', 'stock'] },
        'a new link for the same person': { name: 'anna' },
        'another device of the owner': {},
      },
      response: dataEnvelope(Type.Object({ ...Invitation.properties, code: text })),
      errors: ['TOKEN_NOT_FOUND'],
    }),
    async ({ body: { name, may, validFor = usualSeconds, wall = false } }) => {
      if (name === undefined && may !== undefined) {
        throw new BazaarError('INVALID', 'may must come with a name: a link without one has all rights of the owner')
      }

      if (name !== undefined && may !== undefined) await changed(addToken(dataDirectory, name, may, true))
      const token = name === undefined ? undefined : await getTokenByName(dataDirectory, name)
      const of = token?.digest ?? access.ownerTokenHash
      const until = Date.now() + validFor * 1000
      const known = { of, name: token?.name ?? null, until, isWall: wall || undefined }

      return { data: { name: known.name, until: isoOf(until), code: await sessions.createInvitation(known) } }
    },
  )

  app.post(
    '/sessions',
    routeOptions({
      schema: { body: SessionBody },
      requires: 'nothing',
      ignoresInvalidToken: true,
      id: 'signIn',
      summary: 'Sign in with the code of a link',
      description:
        'The answer has a `token` for this session alone. Send it as `Authorization: Bearer …`. The session ends when you sign out, when the owner ends it, or when the owner deletes or renews the token behind it. If you get no answer, repeat the request with the same `Idempotency-Key`.',
      headers: idempotencyKeyHeader,
      requestExamples: { 'from a phone': { code: 'x5YwQx0FQXQZ0D7sDPuKcPoCBfpmV0fF', device: 'a phone' } },
      response: dataEnvelope(Type.Object({ token: text })),
      errors: ['UNAUTHORIZED'],
    }),
    async ({ headers, body: { code, device } }) => {
      const key = parseIdempotencyKey(headers['idempotency-key']) ?? randomUUID()
      const token = await changed(sessions.redeemInvitation(code, key, device))
      if (access.isValidTokenHash(hashToken(token))) return { data: { token } }
      throw new BazaarError('UNAUTHORIZED', 'this link has ended: its token was removed or renewed')
    },
  )

  app.get(
    '/sessions',
    routeOptions({
      ...ofTokens,
      id: 'listSessions',
      summary: 'List who is signed in, and who was invited',
      response: Type.Object({ data: Type.Array(ListedSession), invitations: Type.Array(Invitation) }),
    }),
    async () => {
      const file = await sessions.read()
      const open = file.sessions.filter(({ endedAt }) => endedAt === undefined)
      const invitations = file.invitations.filter(({ of, until, isWall }) => {
        return !isWall && until > Date.now() && access.isValidTokenHash(of)
      })

      return {
        data: open.map(({ digest: _, of: __, since, ...session }) => ({ ...session, since: isoOf(since) })),
        invitations: invitations.map(({ name, until }) => ({ name, until: isoOf(until) })),
      }
    },
  )

  app.delete(
    '/sessions/:id',
    routeOptions({
      schema: { params: Type.Object({ id: text }) },
      requires: 'read',
      id: 'signOut',
      summary: 'End a session',
      description:
        'Everybody can end their own session, with the id `this`. Only the owner can end the sessions of others.',
      response: dataEnvelope(Type.Object({ id: text })),
    }),
    async (request, reply) => {
      const { sessionId = '' } = access.getCaller(request)
      const id = request.params.id === 'this' ? sessionId : request.params.id
      if (id !== sessionId) access.requirePermission('owner', request, reply)
      if ((await changed(sessions.revoke(each => each.id === id))) > 0) return { data: { id } }
      throw new BazaarError('INVALID', `id must be that of an open session, got ${JSON.stringify(id)}`)
    },
  )
}
