import Type, { type Static } from 'typebox'
import { member, optional, Timestamp } from '../util/schema.ts'
import { strictObject } from './fields.ts'
import { maxGracePeriodSeconds, type TokenPermission, tokenPermissions } from './tokens.ts'

const Permission = Type.Unsafe<TokenPermission>(
  Type.Union(tokenPermissions.map(permission => Type.Literal(permission))),
)

const Permissions = Type.Array(Permission, {
  description: "The token's permissions.",
  minItems: 1,
  maxItems: tokenPermissions.length,
  expected: `a list of ${tokenPermissions.join(', ')}`,
})

/** How long a rotated token or a sign-in link stays valid. */
export const DurationSeconds = Type.Integer({ minimum: 0, maximum: maxGracePeriodSeconds })

const TokenName = Type.String({ description: "The token's name.", examples: ['checkout'] })
const Secret = Type.String({ examples: ['x5YwQx0FQXQZ0D7sDPuKcPoCBfpmV0fF'] })

export const NamedToken = Type.Object({ name: TokenName })

export type NamedToken = Static<typeof NamedToken>

export const CreateTokenRequest = strictObject({ name: TokenName, may: Permissions })

export type CreateTokenRequest = Static<typeof CreateTokenRequest>

export const RotateTokenRequest = strictObject({
  keepOldFor: optional(DurationSeconds, 'How many seconds the old token keeps working. The default is 0.'),
})

export type RotateTokenRequest = Static<typeof RotateTokenRequest>

export const NewToken = Type.Object(
  { name: TokenName, may: Type.Optional(Permissions), token: member(Secret, "The secret. It's only shown once.") },
  { title: 'NewToken' },
)

export type NewToken = Static<typeof NewToken>

export const TokenSummary = Type.Object(
  {
    name: TokenName,
    may: Permissions,
    since: member(Timestamp, 'When the token was created.'),
    lastUsed: Type.Union([Type.String(), Type.Null()], { description: 'The date the token was last used, or null.' }),
    isPerson: Type.Boolean({ description: 'Whether the token was created by an invitation.' }),
  },
  { title: 'TokenSummary' },
)

export type TokenSummary = Static<typeof TokenSummary>

const HolderName = Type.Union([Type.String(), Type.Null()], {
  description: "The token's name, or null for the owner's.",
})
const Invitation = Type.Object({ name: HolderName, until: member(Timestamp, 'When the link expires.') })

export const InvitationRequest = strictObject({
  name: optional(Type.String(), "The name of the person's token. Omit it for the owner."),
  may: optional(Permissions, 'Creates the token, with these permissions.'),
  validFor: optional(DurationSeconds, 'How many seconds the link is valid. The default is a day.'),
  wall: optional(Type.Boolean(), "Makes it a link for a classroom's projector view."),
})

export type InvitationRequest = Static<typeof InvitationRequest>

export const SignInRequest = strictObject({
  code: member(Type.String({ maxLength: 200 }), 'The code from the sign-in link.'),
  device: optional(Type.String({ maxLength: 100 }), 'A label for the list of sessions.'),
})

export type SignInRequest = Static<typeof SignInRequest>

const SessionId = Type.String({ description: "The session's ID.", examples: ['3f9a1c7e'] })

export const SessionSummary = Type.Object(
  {
    id: SessionId,
    name: HolderName,
    since: member(Timestamp, 'When the session began.'),
    device: optional(Type.String(), 'The label that was given at sign-in.'),
    isWall: optional(Type.Boolean(), "Whether it's a classroom's projector view."),
  },
  { title: 'SessionSummary' },
)

export type SessionSummary = Static<typeof SessionSummary>

export const NewInvitation = Type.Object({
  ...Invitation.properties,
  code: member(Secret, 'The code for the sign-in link.'),
})

export type NewInvitation = Static<typeof NewInvitation>

export const NewSession = Type.Object({ token: member(Secret, 'The bearer token for this session.') })

export type NewSession = Static<typeof NewSession>

export const EndedSession = Type.Object({ id: SessionId })

export type EndedSession = Static<typeof EndedSession>

export const SessionList = Type.Object({
  data: member(Type.Array(SessionSummary), 'The active sessions.'),
  invitations: member(Type.Array(Invitation), "The sign-in links that haven't been used yet."),
})

export type SessionList = Static<typeof SessionList>
