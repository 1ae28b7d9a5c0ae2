import { signal } from '@preact/signals'
import { consumeUrlCredentials } from './shop-state.ts'

export const adminViews = ['shop', 'pack', 'orders', 'day', 'products', 'online', 'access', 'cluster', 'start'] as const
export type AdminView = (typeof adminViews)[number]

/** Older names of views, which saved links still have */
const otherNames: Readonly<Record<string, AdminView>> = { people: 'access', state: 'cluster' }

interface Route {
  view: AdminView
  /** The item that is open in the view, such as an order number; null if only the list is shown */
  itemId: string | null
  /** The third part of the address, such as `cancel` in `#orders/7/cancel`; null if there is none */
  action: string | null
}

/** The current route, parsed from the URL's hash: `#orders/7` opens order 7. */
export const route = signal<Route>({ view: 'shop', itemId: null, action: null })

/** Stands in the route in place of a product name, to open the "new product" panel. No real name has a line break. */
export const newProductId = '\n'

export function buildHref(view: AdminView, ...more: readonly (string | number)[]): string {
  return `#${[view, ...more].map(encodeURIComponent).join('/')}`
}

/** Opens a list item's detail panel. Switching between items replaces the history entry, so Back returns to the list. */
export function openPanel(at: string): void {
  const { view, itemId: before } = route.value
  if (before === null) navigate(buildHref(view, at), 'pushState', view)
  else navigate(buildHref(view, at), 'replaceState', history.state)
}

/** Closes a list item's detail panel. If the user opened the panel from the list, this works like the browser's Back. */
export function closePanel(): void {
  const { view } = route.value
  if (history.state === view) history.back()
  else navigate(buildHref(view), 'replaceState')
}

export function navigate(
  address: string,
  how: 'pushState' | 'replaceState' = 'pushState',
  state: AdminView | null = null,
): void {
  history[how](state, '', address)
  read()
}

export function startRouter(): void {
  addEventListener('popstate', read)
  read()
}

function read(): void {
  consumeUrlCredentials()
  const [name = '', at = null, step = null] = location.hash.slice(1).split('/').map(decoded)
  const view = adminViews.find(view => view === name) ?? otherNames[name] ?? 'shop'
  route.value = { view, itemId: at || null, action: step || null }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
