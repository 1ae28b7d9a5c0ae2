import { signal } from '@preact/signals'
import { consumeUrlCredentials } from './shop-state.ts'

export const adminViews = ['shop', 'pack', 'orders', 'day', 'products', 'online', 'access', 'cluster', 'start'] as const
export type AdminView = (typeof adminViews)[number]

/** Former view names, which bookmarks may still use. */
const viewAliases: Readonly<Record<string, AdminView>> = { people: 'access', state: 'cluster' }

interface Route {
  view: AdminView
  /** The item that is open in the view, such as an order number, or null if only the list is shown. */
  itemId: string | null
  /** The third segment of the hash, such as `cancel` in `#orders/7/cancel`, or null if there is none. */
  action: string | null
}

/** The current route, parsed from the URL's hash: `#orders/7` opens order 7. */
export const route = signal<Route>({ view: 'shop', itemId: null, action: null })

/** The item ID that opens the "New product" panel. It can't clash with a SKU, because SKUs have no line breaks. */
export const newProductId = '\n'

export function buildHref(view: AdminView, ...segments: readonly (string | number)[]): string {
  return `#${[view, ...segments].map(encodeURIComponent).join('/')}`
}

/** Opens an item's detail panel. Switching between items replaces the history entry, so Back returns to the list. */
export function openPanel(itemId: string): void {
  const { view, itemId: openItemId } = route.value
  if (openItemId === null) navigate(buildHref(view, itemId), 'pushState', view)
  else navigate(buildHref(view, itemId), 'replaceState', history.state)
}

/** Closes the detail panel. If the user opened it from the list, this works like the browser's Back button. */
export function closePanel(): void {
  const { view } = route.value
  if (history.state === view) history.back()
  else navigate(buildHref(view), 'replaceState')
}

export function navigate(
  href: string,
  historyMethod: 'pushState' | 'replaceState' = 'pushState',
  state: AdminView | null = null,
): void {
  history[historyMethod](state, '', href)
  syncRouteFromUrl()
}

export function startRouter(): void {
  addEventListener('popstate', syncRouteFromUrl)
  syncRouteFromUrl()
}

function syncRouteFromUrl(): void {
  consumeUrlCredentials()

  const [viewName = '', itemId, action] = location.hash.slice(1).split('/').map(safeDecode)
  const view = adminViews.find(name => name === viewName) ?? viewAliases[viewName] ?? 'shop'
  route.value = { view, itemId: itemId || null, action: action || null }
}

function safeDecode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
