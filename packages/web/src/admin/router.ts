import { signal } from '@preact/signals'
import { consumeUrlCredentials } from './shop-state.ts'

/** Bookmarks rely on these fragments: `shop` is Register, `pack` is Ship, `day` is Sales, `start` is Home. */
export const adminViews = ['shop', 'pack', 'orders', 'day', 'products', 'online', 'access', 'cluster', 'start'] as const
export type AdminView = (typeof adminViews)[number]

const defaultView: AdminView = 'shop'

/** Former view names, which bookmarks may still use. */
const viewAliases = new Map<string, AdminView>([
  ['people', 'access'],
  ['state', 'cluster'],
])

interface Route {
  view: AdminView
  /** The item that is open in the view, such as an order number, or null if only the list is shown. */
  itemId: string | null
  /** The third segment of the hash, such as `cancel` in `#orders/7/cancel`, or null if there is none. */
  action: string | null
}

/** The current route, parsed from the URL's hash: `#orders/7` opens order 7. */
export const route = signal<Route>({ view: defaultView, itemId: null, action: null })

/** The item ID that opens the "New product" panel. It can't clash with a SKU, because SKUs have no line breaks. */
export const newProductId = '\n'

export function buildHref(view: AdminView, ...segments: readonly (string | number)[]): string {
  return `#${[view, ...segments].map(encodeURIComponent).join('/')}`
}

/** Opens an item's detail panel. Switching between items replaces the history entry, so Back returns to the list. */
export function openPanel(itemId: string): void {
  const { view, itemId: openItemId } = route.value
  const href = buildHref(view, itemId)
  const isPanelOpen = openItemId !== null

  // A history entry's state names the view whose list is one step back. `closePanel` reads it.
  if (isPanelOpen) history.replaceState(history.state, '', href)
  else history.pushState(view, '', href)
  syncRouteFromUrl()
}

/** Closes the detail panel. If the user opened it from the list, this works like the browser's Back button. */
export function closePanel(): void {
  const { view } = route.value
  const wasOpenedFromList = history.state === view
  if (wasOpenedFromList) {
    history.back()
    return
  }

  history.replaceState(null, '', buildHref(view))
  syncRouteFromUrl()
}

export function navigate(href: string): void {
  history.pushState(null, '', href)
  syncRouteFromUrl()
}

export function startRouter(): void {
  addEventListener('popstate', syncRouteFromUrl)
  syncRouteFromUrl()
}

function syncRouteFromUrl(): void {
  consumeUrlCredentials()

  const [viewName = '', itemId, action] = location.hash.slice(1).split('/').map(safeDecode)
  const view = adminViews.find(name => name === viewName) ?? viewAliases.get(viewName) ?? defaultView
  route.value = { view, itemId: itemId || null, action: action || null }
}

function safeDecode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
