import { signal } from '@preact/signals'
import { takeFromAddress } from './live.ts'

export const views = ['shop', 'pack', 'orders', 'day', 'products', 'online', 'access', 'cluster', 'start'] as const
export type View = (typeof views)[number]
/** Older names of views, which saved links still have */
const otherNames: Readonly<Record<string, View>> = { people: 'access', state: 'cluster' }

interface Route {
  view: View
  /** What is open in the view, such as an order; null while the view shows its list alone */
  at: string | null
  /** The third part of the address, such as `cancel` in `#orders/7/cancel`; null if there is none */
  step: string | null
}

/** The view that the address names behind `#`: `#orders/7` opens order 7. */
export const route = signal<Route>({ view: 'shop', at: null, step: null })
/** The value of `at` that opens the panel for a new product. No product has this name, because names have no line breaks. */
export const newItem = '\n'

export function linkTo(view: View, ...more: readonly (string | number)[]): string {
  return `#${[view, ...more].map(encodeURIComponent).join('/')}`
}

/** Opens a row of the list. Further rows replace the first one in the browser's history, so that Back leads to the list. */
export function open(at: string): void {
  const { view, at: before } = route.value
  if (before === null) go(linkTo(view, at), 'pushState', view)
  else go(linkTo(view, at), 'replaceState', history.state)
}

/** Closes the open row. If the user came from the list, this works like “Back” in the browser. */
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
