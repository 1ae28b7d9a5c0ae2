import { maxGracePeriodSeconds, tokenPermissions } from '@bazaar/contract'
import Type from 'typebox'

export const Permissions = Type.Array(Type.Union(tokenPermissions.map(permission => Type.Literal(permission))), {
  minItems: 1,
  maxItems: tokenPermissions.length,
  expected: `a list of ${tokenPermissions.join(', ')}`,
})

/** How long a rotated token or a sign-in link stays valid. */
export const DurationSeconds = Type.Integer({ minimum: 0, maximum: maxGracePeriodSeconds })
