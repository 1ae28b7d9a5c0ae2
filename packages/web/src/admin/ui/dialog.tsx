import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { Button } from './button.tsx'

type DialogProps = Slots<'title' | 'children'> & { onClose: () => void; isWide?: boolean }

/** A modal dialog that is open for as long as it's rendered. Escape calls `onClose`. */
export function Dialog({ title, onClose, isWide = false, children }: DialogProps) {
  const dialogRef = useRef<HTMLDialogElement>(null)
  const titleId = useId()

  useLayoutEffect(() => {
    const dialog = dialogRef.current
    dialog?.showModal()

    // The heading takes the focus by default, so a stray Enter can't confirm anything.
    const firstFocus = dialog?.querySelector<HTMLElement>('[autofocus]') ?? dialog?.querySelector('h2')
    firstFocus?.focus()

    // Closing it before it's removed makes the browser return the focus to the button that opened it.
    return () => dialog?.close()
  }, [])

  const cancel = (event: Event) => {
    // A file input fires a bubbling `cancel` event too, when its picker is dismissed.
    if (event.target !== dialogRef.current) return
    event.preventDefault()
    onClose()
  }

  return (
    <dialog ref={dialogRef} class={isWide ? 'wide' : undefined} aria-labelledby={titleId} onCancel={cancel}>
      <div class="stack">
        <h2 id={titleId} tabIndex={-1}>
          {title}
        </h2>
        {children}
      </div>
    </dialog>
  )
}

/** A dialog's last row: Cancel, followed by the buttons in `children`. Without any, it has only Close. */
export const DialogActions = ({ onCancel, children }: Slots<'children'> & { onCancel: () => void }) => (
  <div class="row wrap end">
    <Button onClick={onCancel} label={children ? t('Cancel') : t('Close')} />
    {children}
  </div>
)
