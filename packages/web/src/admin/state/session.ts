import { decodeOrKeep } from '@bazaar/contract/util/text'
import {
  ApiRequestError,
  catchApiError,
  generateIdempotencyKey,
  isRetryableApiError,
  requestOnce,
  requestWithRetry,
} from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import {
  accessToken,
  persistedSignal,
  safeSessionStorage,
  saveAccessToken,
  tokenStorageKey,
} from '../../shared/storage.ts'
import { applyShopInfo, loadShopInfo, shopInfo } from './shop-info.ts'

/** The code from a one-time sign-in link. `key` is an idempotency key, so that retries start only one session. */
export type PendingInvitation = { code: string; key: string }

/** A sign-in link that awaits the user's confirmation, so email scanners that open links don't use it up. */
export const pendingInvitation = persistedSignal<PendingInvitation | null>('invitation', null)

/** Takes a token or sign-in code from the URL, and removes it there so nobody shares it by accident. */
export function consumeUrlCredentials(): void {
  const [, kind, encoded] = /^#(code|token)=(.+)$/.exec(location.hash) ?? []
  if (encoded === undefined) return

  history.replaceState(null, '', location.pathname)
  const credential = decodeOrKeep(encoded)
  if (kind === 'code') {
    pendingInvitation.value = { code: credential, key: generateIdempotencyKey() }
  } else {
    saveAccessToken(credential)
    if (shopInfo.peek() !== null) void signIn(credential)
  }
}

/** Guesses the type of this device, which the owner sees in the list of sessions. */
function detectDeviceType(): string {
  if (/iPad|Tablet/.test(navigator.userAgent)) return 'a tablet'
  return /Mobi/.test(navigator.userAgent) ? 'a phone' : 'a computer'
}

export async function acceptInvitation({ code, key: idempotencyKey }: PendingInvitation): Promise<void> {
  const options = { idempotencyKey, body: { code, device: detectDeviceType() }, authToken: null }
  const error = await catchApiError(async () => {
    const { data } = await requestWithRetry('POST', '/sessions', options)
    saveAccessToken(data.token, true)
  })

  // A sign-in link works only once. If a user who is already signed in opens it again, ignore the rejection.
  if (error && (isRetryableApiError(error) || accessToken.peek() === null)) {
    throw error.status === 401
      ? new ApiRequestError(
          'UNREACHABLE',
          t(
            'This link has expired or was already used. Ask the owner for a new one. If you’re the owner, run “bazaar login” on the server (on AWS, “bazaar deploy login”).',
          ),
        )
      : error
  }

  pendingInvitation.value = null
  await loadShopInfo()
}

export async function signIn(token: string): Promise<boolean> {
  const { data } = await requestWithRetry('GET', '/page/shop', { authToken: token })
  if (data.may.length === 0) return false

  saveAccessToken(token)
  applyShopInfo(data)

  return true
}

/** Returns false if the session may still work, although this browser has forgotten it. */
export async function signOut(): Promise<boolean> {
  const result = shopInfo.value?.session === undefined ? null : await requestOnce('DELETE', '/sessions/this')
  saveAccessToken(null)
  await loadShopInfo()

  return !(result instanceof ApiRequestError && isRetryableApiError(result))
}

/** If another tab signs in or out, this tab does the same, unless it has a token of its own. */
export function followOtherTabs(): void {
  addEventListener('storage', ({ key, newValue }) => {
    if (key !== tokenStorageKey || safeSessionStorage.getItem(tokenStorageKey) !== null) return
    accessToken.value = newValue
    void loadShopInfo().catch(() => {})
  })
}
