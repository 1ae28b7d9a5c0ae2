import { useLayoutEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { closePanel, openPanel, route } from '../state/router.ts'
import { Button } from './button.tsx'

/** Whether the next panel to open takes the focus: yes after a click or Enter, no while browsing with arrow keys. */
let shouldFocusPanel = false

/** A list with a side panel. The panel shows the selected row's details, and `hint` goes below the list. */
export function SplitView({ label, hint, panel, children }: { label: string } & Slots<'hint' | 'panel' | 'children'>) {
  const containerRef = useRef<HTMLDivElement>(null)
  const { itemId } = route.value
  const previousItemId = useRef(itemId)

  // When the panel closes, return the focus to the row that opened it.
  useLayoutEffect(() => {
    if (itemId === null && previousItemId.current !== null) {
      containerRef.current?.querySelector<HTMLElement>(`a[data-at="${CSS.escape(previousItemId.current)}"]`)?.focus()
    }
    previousItemId.current = itemId
  }, [itemId])

  return (
    <div class={panel ? 'split' : undefined} ref={containerRef}>
      <div>
        {children}
        {hint && <div class="foot">{hint}</div>}
      </div>
      {panel && <h1 class="visually-hidden">{label}</h1>}
      {panel && (
        <aside aria-label={label} class="panel">
          {panel}
        </aside>
      )}
    </div>
  )
}

/** The details of the selected row. The heading takes the focus, so Tab leads to the panel's buttons. */
export function DetailPanel({
  title,
  state,
  header,
  children,
}: { title: string } & Slots<'state' | 'header' | 'children'>) {
  const headingRef = useRef<HTMLHeadingElement>(null)
  useLayoutEffect(() => {
    if (shouldFocusPanel) headingRef.current?.focus({ preventScroll: true })
    shouldFocusPanel = false
  }, [title])

  return (
    <>
      <header class="stack">
        <div class="row">
          <h2 ref={headingRef} tabIndex={-1}>
            {title}
          </h2>
          {state}
          <Button class="close" icon="close" aria-label={t('Close')} onClick={closePanel} />
        </div>
        {header}
      </header>
      {children}
    </>
  )
}

export function handleRowClick(event: MouseEvent, itemId: string): void {
  if (event.defaultPrevented) return

  const isLink = (event.target as Element).closest('a') !== null
  if (isLink && (event.ctrlKey || event.metaKey || event.shiftKey)) return

  event.preventDefault()
  // A user who is selecting text in a row doesn't want to open it.
  if (!isLink && getSelection()?.isCollapsed === false) return
  openAndFocusPanel(itemId)
}

export function openAndFocusPanel(itemId: string): void {
  shouldFocusPanel = true
  openPanel(itemId)
}

/** Matches the one element in each row that the arrow keys move between. */
const rowFocusSelector = ':is(a[data-at], [data-row])'

/** Handles `/` (search), Escape (close the panel), and the up and down arrows (move between rows). */
export function handleKeyboardShortcut(event: KeyboardEvent): void {
  if (document.querySelector('dialog[open]') !== null) return

  const { key } = event
  const target = event.target as HTMLElement
  const isTyping = target.matches('input:not([type=checkbox]), textarea, select')
  const searchInput = document.querySelector<HTMLInputElement>('main [type=search]')

  if (key === '/' && !isTyping && searchInput !== null) {
    event.preventDefault()
    searchInput.select()
  }

  if (key === 'Escape' && document.querySelector('.panel') !== null && !hasUnsavedInput(target)) {
    event.preventDefault()
    closePanel()
  }

  if (key === 'ArrowDown' || key === 'ArrowUp') moveRowFocus(event, searchInput)
}

/** Moves the focus up or down one row. The search field counts as the row above the first one. */
function moveRowFocus(event: KeyboardEvent, searchInput: HTMLInputElement | null): void {
  const target = event.target as HTMLElement
  const rows = [...document.querySelectorAll<HTMLElement>(rowFocusSelector)]
  const index = rows.indexOf(target)
  if (index < 0 && target !== searchInput) return

  event.preventDefault()
  const next = event.key === 'ArrowDown' ? (rows[index + 1] ?? target) : (rows[index - 1] ?? searchInput)
  next?.focus()

  // An open panel follows the focus.
  if (next?.dataset.at !== undefined && route.value.itemId !== null) openPanel(next.dataset.at)
}

/** Escape must not close the panel while the focused field holds unsaved input. */
const hasUnsavedInput = (target: HTMLElement): boolean =>
  (target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement) &&
  target.type !== 'search' &&
  target.dataset.field === undefined &&
  target.value !== target.defaultValue
