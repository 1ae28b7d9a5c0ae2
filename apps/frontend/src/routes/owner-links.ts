import { strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { DurationSeconds } from '../auth/schemas.ts'
import { SessionStore } from '../auth/session-store.ts'

const OwnerLinkRequest = strictObject({
  validFor: DurationSeconds,
  isRoutine: Type.Boolean(),
  isForProjector: Type.Optional(Type.Literal(true)),
})

/**
 * Adds the route behind `bazaar login`. It takes no token, so it belongs only on the internal socket: anyone who can
 * open that socket can also edit the shop's files.
 */
export function registerOwnerLinkRoute(
  internalApp: Service,
  { dataDirectory, access }: Pick<AppDeps, 'dataDirectory' | 'access'>,
): void {
  const sessions = new SessionStore(dataDirectory)

  internalApp.post('/owner-links', { schema: { body: OwnerLinkRequest } }, async ({ body }) => {
    const { validFor, isRoutine, isForProjector } = body

    // The owner's token may have just been renewed.
    await access.reload()

    const until = Date.now() + validFor * 1000
    const invitation = { of: access.ownerTokenHash, name: null, until, isWall: isForProjector }

    // Every start asks for a routine link, and merely starting a shop must not write to its log.
    const code = await sessions.createInvitation({ ...invitation, isLocal: isRoutine || undefined }, { isRoutine })
    if (!isRoutine) await access.publish()

    return { data: { code } }
  })
}
