/** Configures RapiDoc, the API viewer at `/docs`. This script runs before RapiDoc itself loads. */

import type { RouteResponse } from '@bazaar/contract'

const viewer = document.querySelector('rapi-doc') as HTMLElement
const signInStatus = document.querySelector('output') as HTMLOutputElement

setServerUrl()
void signInWithAdminToken()

/** Gives the viewer the shop's full URL, because a proxy may serve the shop under a path prefix. */
function setServerUrl(): void {
  const shopUrl = location.href.replace(/\/docs([?#].*)?$/, '')
  viewer.setAttribute('server-url', shopUrl)
  viewer.setAttribute('default-api-server', shopUrl)
}

/** If the user is signed in to the admin, sends their token with the requests that they try here. */
async function signInWithAdminToken(): Promise<void> {
  const token = readAdminToken()
  if (token === null) return

  const authorization = `Bearer ${token}`
  viewer.setAttribute('api-key-name', 'Authorization')
  viewer.setAttribute('api-key-location', 'header')
  viewer.setAttribute('api-key-value', authorization)

  const response = await fetch('page/shop', { headers: { authorization } })
  const { data: caller } = (await response.json()) as RouteResponse<'GET', '/page/shop'>
  if (caller.may.length === 0) return

  signInStatus.value = `You are signed in as ${caller.by ?? 'owner'}.`
  viewer.setAttribute('allow-authentication', 'false')
}

function readAdminToken(): string | null {
  const key = `bazaar-token ${new URL('.', location.href).pathname}`
  try {
    return sessionStorage.getItem(key) ?? localStorage.getItem(key)
  } catch {
    // The browser blocks access to its storage.
    return null
  }
}
