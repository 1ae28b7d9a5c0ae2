import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { close, linkTo, open, route } from '../route.ts'
import { say } from '../say.ts'
import { Button, type Contents } from './parts.tsx'

/** Whether to focus the side panel when it next opens: true after a click or Enter, false when browsing with arrow keys. */
let isEntering = false

/** A list with a side panel. The panel shows the selected row's details or, if no row is selected, an optional hint. */
export function Work({ label, hint, panel, children }: { label: string } & Contents<'hint' | 'panel' | 'children'>) {
  const place = useRef<HTMLDivElement>(null)
  const { at } = route.value
  const before = useRef(at)
  useEffect(() => {
    if (at === null && before.current !== null) {
      place.current?.querySelector<HTMLElement>(`a[data-at="${CSS.escape(before.current)}"]`)?.focus()
    }
    before.current = at
  }, [at])

  return (
    <div class={panel || hint ? 'split work' : 'work'} ref={place}>
      <div>{children}</div>
      {(panel || hint) && (
        <aside aria-label={label} class={panel ? 'panel' : ''}>
          {panel || <div class="hint quiet">{hint}</div>}
        </aside>
      )}
    </div>
  )
}

/** The detail panel for the selected table row. Its title takes the focus, so that Tab leads to the panel's buttons. */
export function Panel({ title, state, children }: { title: string } & Contents<'state' | 'children'>) {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    if (isEntering) heading.current?.focus({ preventScroll: true })
    isEntering = false
  }, [title])

  return (
    <section class="card">
      <div class="row between head">
        <h2 ref={heading} tabIndex={-1}>
          {title}
        </h2>
        <span>
          {state}
          <Button class="bare" onClick={close} label={say('Close')} />
        </span>
      </div>
      {children}
    </section>
  )
}

/** The link in a row that opens it with the keyboard. With a mouse, a click anywhere in the row does the same. */
export function Opener({ at, children }: { at: string; children: ComponentChildren }) {
  const { view, at: open } = route.value
  return (
    <a
      href={linkTo(view, at)}
      data-at={at}
      aria-current={at === open ? 'true' : undefined}
      onClick={event => openRow(event, at)}
    >
      {children}
    </a>
  )
}

export function openRow(event: MouseEvent, at: string): void {
  if (event.defaultPrevented) return

  const isLink = (event.target as Element).closest('a') !== null
  if (isLink && (event.ctrlKey || event.metaKey || event.shiftKey)) return

  event.preventDefault()
  // Somebody who selects text in a row does not want to open it.
  if (!isLink && getSelection()?.isCollapsed === false) return
  enter(at)
}

export function enter(at: string): void {
  isEntering = true
  open(at)
}

/** The elements that the arrow keys move between, one in each row */
const places = ':is(tbody a[data-at], .goods .act button, .parcels .tick)'

export function handleKey(event: KeyboardEvent): void {
  const { key } = event
  const target = event.target as HTMLElement
  const isTyping = target.matches('input:not([type=checkbox]), textarea, select')
  const search = document.querySelector<HTMLInputElement>('main [type=search]')

  if (key === '/' && !isTyping && search !== null) {
    event.preventDefault()
    search.select()
  }

  if (key === 'Escape' && document.querySelector('.panel') !== null && !isChanged(target)) {
    event.preventDefault()
    close()
  }

  if (key !== 'ArrowDown' && key !== 'ArrowUp') return

  const all = [...document.querySelectorAll<HTMLElement>(places)]
  const from = target === search ? -1 : all.indexOf(target)
  if (from < 0 && target !== search) return

  event.preventDefault()
  const next = all[from + (key === 'ArrowDown' ? 1 : -1)] ?? (key === 'ArrowUp' ? search : target)
  next?.focus()
  if (next?.dataset.at !== undefined && route.value.at !== null) open(next.dataset.at)
}

/** Whether the user has typed into this field, so that Escape must not close the panel */
const isChanged = (target: HTMLElement): boolean =>
  target instanceof HTMLInputElement &&
  target.type !== 'search' &&
  target.dataset.field === undefined &&
  target.value !== target.defaultValue
