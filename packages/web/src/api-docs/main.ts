/** Configures RapiDoc, the API viewer at `/docs`. This script runs before RapiDoc itself loads. */

import type { RouteResponse } from '@bazaar/contract'

interface OpenApiDocument {
  /** The operations by path and HTTP method. */
  paths: Record<string, Record<string, object>>
}

interface RapiDocElement extends HTMLElement {
  loadSpec(spec: OpenApiDocument): void
}

const viewer = document.querySelector('rapi-doc') as RapiDocElement
const signInStatus = document.querySelector('output') as HTMLOutputElement
const searchInput = document.querySelector('input') as HTMLInputElement

setServerUrl()
enableSearch()
void signInWithAdminToken()

/** Gives the viewer the shop's full URL, because a proxy may serve the shop under a path prefix. */
function setServerUrl(): void {
  const shopUrl = location.href.replace(/\/docs([?#].*)?$/, '')
  viewer.setAttribute('server-url', shopUrl)
  viewer.setAttribute('default-api-server', shopUrl)
}

function enableSearch(): void {
  let fullSpec: OpenApiDocument | undefined

  searchInput.addEventListener('input', async () => {
    fullSpec ??= await fetchSpec()
    viewer.loadSpec(filterSpec(fullSpec, searchInput.value.trim().toLowerCase()))
  })
}

async function fetchSpec(): Promise<OpenApiDocument> {
  const response = await fetch('openapi.json')
  return response.json()
}

function filterSpec(spec: OpenApiDocument, query: string): OpenApiDocument {
  const paths: OpenApiDocument['paths'] = {}
  for (const [path, operations] of Object.entries(spec.paths)) {
    const matches = Object.entries(operations).filter(([, operation]) => getSearchText(path, operation).includes(query))
    if (matches.length > 0) paths[path] = Object.fromEntries(matches)
  }

  return { ...spec, paths }
}

/** Leaves out the responses, because nearly every operation lists the same errors. */
function getSearchText(path: string, operation: object): string {
  return (path + JSON.stringify({ ...operation, responses: undefined })).toLowerCase()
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
