import { signal } from '@preact/signals'
import { takeFromAddress } from './live.ts'

export const views = ['shop', 'pack', 'orders', 'day', 'products', 'online', 'access', 'cluster', 'start'] as const
export type View = (typeof views)[number]

/** Older names of views, which saved links still have */
const otherNames: Readonly<Record<string, View>> = { people: 'access', state: 'cluster' }

interface Route {
  view: View
  /** The item that is open in the view, such as an order number; null if only the list is shown */
  at: string | null
  /** The third part of the address, such as `cancel` in `#orders/7/cancel`; null if there is none */
  step: string | null
}

/** The current route, parsed from the URL's hash: `#orders/7` opens order 7. */
export const route = signal<Route>({ view: 'shop', at: null, step: null })

/** Stands in the route in place of a product name, to open the "new product" panel. No real name has a line break. */
export const newItem = '\n'

export function linkTo(view: View, ...more: readonly (string | number)[]): string {
  return `#${[view, ...more].map(encodeURIComponent).join('/')}`
}

/** Opens a list item's detail panel. Switching between items replaces the history entry, so Back returns to the list. */
export function open(at: string): void {
  const { view, at: before } = route.value
  if (before === null) go(linkTo(view, at), 'pushState', view)
  else go(linkTo(view, at), 'replaceState', history.state)
}

/** Closes a list item's detail panel. If the user opened the panel from the list, this works like the browser's Back. */
export function close(): void {
  const { view } = route.value
  if (history.state === view) history.back()
  else go(linkTo(view), 'replaceState')
}

export function go(address: string, how: 'pushState' | 'replaceState' = 'pushState', state: View | null = null): void {
  history[how](state, '', address)
  read()
}

export function followRoute(): void {
  addEventListener('popstate', read)
  read()
}

function read(): void {
  takeFromAddress()
  const [name = '', at = null, step = null] = location.hash.slice(1).split('/').map(decoded)
  const view = views.find(view => view === name) ?? otherNames[name] ?? 'shop'
  route.value = { view, at: at || null, step: step || null }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
