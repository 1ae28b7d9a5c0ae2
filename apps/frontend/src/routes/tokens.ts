import { randomUUID } from 'node:crypto'
import {
  addToken,
  BazaarError,
  digestOf,
  keepOldSecondsMax,
  readLastUse,
  readTokens,
  removeToken,
  renewToken,
  tokenCalled,
  tokenRights,
} from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppParts } from '../app-parts.ts'
import { dataOf } from '../openapi/answers.ts'
import { idempotencyKey, keyHeader } from '../orders/key.ts'
import { Sessions } from '../sessions.ts'
import { about } from './about.ts'

const usualSeconds = 24 * 60 * 60

const Rights = Type.Array(Type.Union(tokenRights.map(right => Type.Literal(right))), {
  minItems: 1,
  maxItems: tokenRights.length,
  description: `a list of ${tokenRights.join(', ')}`,
})

const strict = { additionalProperties: false }
const text = Type.String()
const nameOrNull = Type.Union([text, Type.Null()], { description: "The name of the token; null for the owner's." })
const Body = Type.Object({ name: text, may: Rights }, strict)
const Seconds = Type.Integer({ minimum: 0, maximum: keepOldSecondsMax })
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

const ofTokens = { needs: 'owner' } as const
const isoOf = (ms: number): string => new Date(ms).toISOString()

export function tokenRoutes(app: Service, { data, access }: AppParts): void {
  const sessions = new Sessions(data)

  /** Awaits a change and reloads the tokens, so that the change is in effect before the client gets the response. */
  const changed = async <Result>(change: Promise<Result>): Promise<Result> => {
    const result = await change
    await access.renew()
    return result
  }

  app.get(
    '/tokens',
    about({ ...ofTokens, id: 'listTokens', summary: 'List all tokens', answer: dataOf(Type.Array(Listed)) }),
    async () => {
      const [tokens, days] = await Promise.all([readTokens(data), readLastUse(data)])
      return {
        data: tokens.map(({ name, may, since, isPerson = false }) => {
          return { name, may, since: isoOf(since), lastUsed: days[name] ?? null, isPerson }
        }),
      }
    },
  )

  app.post(
    '/tokens',
    about({
      schema: { body: Body },
      ...ofTokens,
      id: 'addToken',
      summary: 'Make a token. Only this answer shows it.',
      bodies: { 'for a checkout': { name: 'checkout', may: ['orders'] } },
      answer: dataOf(NewToken),
    }),
    async ({ body: { name, may } }) => ({ data: { name, may, token: await changed(addToken(data, name, may)) } }),
  )

  app.post(
    '/tokens/:name/renew',
    about({
      schema: { params: Named, body: RenewBody },
      ...ofTokens,
      id: 'renewToken',
      summary: 'Replace a token by a new one',
      description:
        'The old token stops at once, or after `keepOldFor` seconds. Everybody who signed in with a link for this token is then signed out.',
      bodies: { 'the old token works for another day': { keepOldFor: 86_400 } },
      answer: dataOf(NewToken),
      errors: ['TOKEN_NOT_FOUND'],
    }),
    async ({ params: { name }, body: { keepOldFor } }) => ({
      data: { name, token: await changed(renewToken(data, name, keepOldFor)) },
    }),
  )

  app.delete(
    '/tokens/:name',
    about({
      schema: { params: Named },
      ...ofTokens,
      id: 'removeToken',
      summary: 'Delete a token',
      description: 'Everybody who signed in with a link for this token is then signed out.',
      answer: dataOf(Named),
      errors: ['TOKEN_NOT_FOUND'],
    }),
    async ({ params: { name } }) => {
      await changed(removeToken(data, name))
      return { data: { name } }
    },
  )

  app.post(
    '/invitations',
    about({
      schema: { body: InvitationBody },
      ...ofTokens,
      id: 'invite',
      summary: 'Make a link that signs somebody in',
      description:
        'Add the `code` to the address of the shop: `https://shop.example/#code=…`. The link works once. It ends after a day, or after `validFor` seconds. For a new person, send `name` and `may`. For another link for the same person, send only `name`. Without `name`, the link gives all rights of the owner. `wall` is only for lessons (`bazaar up --class`).',
      bodies: {
        'a new person': { name: 'anna', may: ['orders', 'stock'] },
        'a new link for the same person': { name: 'anna' },
        'another device of the owner': {},
      },
      answer: dataOf(Type.Object({ ...Invitation.properties, code: text })),
      errors: ['TOKEN_NOT_FOUND'],
    }),
    async ({ body: { name, may, validFor = usualSeconds, wall = false } }) => {
      if (name === undefined && may !== undefined) {
        throw new BazaarError('INVALID', 'may must come with a name: a link without one has all rights of the owner')
      }

      if (name !== undefined && may !== undefined) await changed(addToken(data, name, may, true))
      const token = name === undefined ? undefined : await tokenCalled(data, name)
      const of = token?.digest ?? access.ownerDigest
      const until = Date.now() + validFor * 1000
      const known = { of, name: token?.name ?? null, until, isWall: wall || undefined }

      return { data: { name: known.name, until: isoOf(until), code: await sessions.invite(known) } }
    },
  )

  app.post(
    '/sessions',
    about({
      schema: { body: SessionBody },
      needs: 'nothing',
      takesAnyToken: true,
      id: 'signIn',
      summary: 'Sign in with the code of a link',
      description:
        'The answer has a `token` for this session alone. Send it as `Authorization: Bearer …`. The session ends when you sign out, when the owner ends it, or when the owner deletes or renews the token behind it. If you get no answer, repeat the request with the same `Idempotency-Key`.',
      headers: keyHeader,
      bodies: { 'from a phone': { code: 'x5YwQx0FQXQZ0D7sDPuKcPoCBfpmV0fF', device: 'a phone' } },
      answer: dataOf(Type.Object({ token: text })),
      errors: ['UNAUTHORIZED'],
    }),
    async ({ headers, body: { code, device } }) => {
      const key = idempotencyKey(headers['idempotency-key']) ?? randomUUID()
      const token = await changed(sessions.enter(code, key, device))
      if (access.admits(digestOf(token))) return { data: { token } }
      throw new BazaarError('UNAUTHORIZED', 'this link has ended: its token was removed or renewed')
    },
  )

  app.get(
    '/sessions',
    about({
      ...ofTokens,
      id: 'listSessions',
      summary: 'List who is signed in, and who was invited',
      answer: Type.Object({ data: Type.Array(ListedSession), invitations: Type.Array(Invitation) }),
    }),
    async () => {
      const file = await sessions.read()
      const open = file.sessions.filter(({ endedAt }) => endedAt === undefined)
      const invitations = file.invitations.filter(({ of, until, isWall }) => {
        return !isWall && until > Date.now() && access.admits(of)
      })

      return {
        data: open.map(({ digest: _, of: __, since, ...session }) => ({ ...session, since: isoOf(since) })),
        invitations: invitations.map(({ name, until }) => ({ name, until: isoOf(until) })),
      }
    },
  )

  app.delete(
    '/sessions/:id',
    about({
      schema: { params: Type.Object({ id: text }) },
      needs: 'read',
      id: 'signOut',
      summary: 'End a session',
      description:
        'Everybody can end their own session, with the id `this`. Only the owner can end the sessions of others.',
      answer: dataOf(Type.Object({ id: text })),
    }),
    async (request, reply) => {
      const { session = '' } = access.callerOf(request)
      const id = request.params.id === 'this' ? session : request.params.id
      if (id !== session) access.need('owner', request, reply)
      if ((await changed(sessions.end(each => each.id === id))) > 0) return { data: { id } }
      throw new BazaarError('INVALID', `id must be that of an open session, got ${JSON.stringify(id)}`)
    },
  )
}
