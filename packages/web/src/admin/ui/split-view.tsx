import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Button, type Slots } from '../../shared/ui/components.tsx'
import { buildHref, closePanel, openPanel, route } from '../router.ts'

/** Whether to focus the side panel when it next opens: true after a click or Enter, false when browsing with arrow keys. */
let isEntering = false

/** A list with a side panel. The panel shows the selected row's details or, if no row is selected, an optional hint. */
export function SplitView({ label, hint, panel, children }: { label: string } & Slots<'hint' | 'panel' | 'children'>) {
  const place = useRef<HTMLDivElement>(null)
  const { itemId } = route.value
  const before = useRef(itemId)
  useEffect(() => {
    if (itemId === null && before.current !== null) {
      place.current?.querySelector<HTMLElement>(`a[data-at="${CSS.escape(before.current)}"]`)?.focus()
    }
    before.current = itemId
  }, [itemId])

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
export function DetailPanel({ title, state, children }: { title: string } & Slots<'state' | 'children'>) {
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
          <Button class="bare" onClick={closePanel} label={t('Close')} />
        </span>
      </div>
      {children}
    </section>
  )
}

/** The link in a row that opens it with the keyboard. With a mouse, a click anywhere in the row does the same. */
export function RowLink({ itemId, children }: { itemId: string; children: ComponentChildren }) {
  const { view, itemId: open } = route.value
  return (
    <a
      href={buildHref(view, itemId)}
      data-at={itemId}
      aria-current={itemId === open ? 'true' : undefined}
      onClick={event => handleRowClick(event, itemId)}
    >
      {children}
    </a>
  )
}

export function handleRowClick(event: MouseEvent, at: string): void {
  if (event.defaultPrevented) return

  const isLink = (event.target as Element).closest('a') !== null
  if (isLink && (event.ctrlKey || event.metaKey || event.shiftKey)) return

  event.preventDefault()
  // Somebody who selects text in a row does not want to open it.
  if (!isLink && getSelection()?.isCollapsed === false) return
  openAndFocusPanel(at)
}

export function openAndFocusPanel(at: string): void {
  isEntering = true
  openPanel(at)
}

/** The elements that the arrow keys move between, one in each row */
const places = ':is(tbody a[data-at], .goods .act button, .parcels .tick)'

export function handleKeyboardShortcut(event: KeyboardEvent): void {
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
    closePanel()
  }

  if (key !== 'ArrowDown' && key !== 'ArrowUp') return

  const all = [...document.querySelectorAll<HTMLElement>(places)]
  const from = target === search ? -1 : all.indexOf(target)
  if (from < 0 && target !== search) return

  event.preventDefault()
  const next = all[from + (key === 'ArrowDown' ? 1 : -1)] ?? (key === 'ArrowUp' ? search : target)
  next?.focus()
  if (next?.dataset.at !== undefined && route.value.itemId !== null) openPanel(next.dataset.at)
}

/** Whether the user has typed into this field, so that Escape must not close the panel */
const isChanged = (target: HTMLElement): boolean =>
  target instanceof HTMLInputElement &&
  target.type !== 'search' &&
  target.dataset.field === undefined &&
  target.value !== target.defaultValue
