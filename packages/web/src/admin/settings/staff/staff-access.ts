import type { TokenPermission } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { ApiRequestError, apiGet, requestOnce } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { baseUrl, externalUrl } from '../../state/shop-state.ts'

export interface TokenListItem {
  name: string
  may: readonly TokenPermission[]
  lastUsed: string | null
  /** True for a staff member, who signs in with a link. False for an integration, which uses an API token. */
  isPerson: boolean
}

/**
 * A device that someone is signed in on. The API fixes the member names: `name` is null for the owner, `since` is the
 * sign-in time, and `isWall` marks the projector view.
 */
type Session = { id: string; name: string | null; since: string; device?: string; isWall?: boolean }
type SessionsResponse = { data: Session[]; invitations: { name: string | null }[] }

export const staffAccess = signal<{ tokens: readonly TokenListItem[]; sessions: SessionsResponse } | null>(null)

export async function loadStaffAccess(): Promise<void> {
  const [{ data: tokens }, sessions] = await Promise.all([
    apiGet<{ data: TokenListItem[] }>('/tokens'),
    apiGet<SessionsResponse>('/sessions'),
  ])
  staffAccess.value = { tokens, sessions }
}

/** Deletes a token or session. An error with `notFoundReason` is ignored, because it's already deleted then. */
export async function revokeAccess(path: string, notFoundReason: string): Promise<void> {
  const result = await requestOnce('DELETE', path)
  if (result instanceof ApiRequestError && result.reason !== notFoundReason) throw result
  await loadStaffAccess()
}

/** A one-time sign-in link for a staff member, or an API token for an integration. */
export type IssuedCredential = { name: string | null; text: string; isLink: boolean }

type CredentialResponse = { data: { name: string | null; code?: string; token?: string } }

/** Creates a link or a token. The request isn't retried, because each attempt would create another one. */
export async function createCredential(path: string, body: unknown): Promise<IssuedCredential> {
  const result = await requestOnce<CredentialResponse>('POST', path, { body })
  if (result instanceof ApiRequestError) {
    const wasRejected = result.status > 0 && result.status < 500
    if (wasRejected) throw result

    const message = t(
      'The shop didn’t confirm this. If the name appears in the list, choose Edit to get a new link or token.',
    )
    throw new ApiRequestError('UNREACHABLE', message)
  }

  void loadStaffAccess()

  const { name, code, token } = result.data
  if (token !== undefined) return { name, text: token, isLink: false }
  return { name, text: `${externalUrl.value ?? baseUrl}shop#code=${code}`, isLink: true }
}

export function describePermissions(permissions: TokenListItem['may']): string {
  const hasOrders = permissions.includes('orders')
  const hasStock = permissions.includes('stock')

  if (hasOrders && hasStock) return t('Orders and products')
  if (hasOrders) return t('Orders only')
  return hasStock ? t('Products only') : t('Read-only')
}
