import { useEffect, useState } from 'preact/hooks'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { Button } from './button.tsx'
import { getErrorMessages } from './error-messages.ts'
import { currentToast, hideToast, showToast } from './toast-state.ts'

/** Long enough to read a sentence. */
const toastDurationMs = 6000

/** Long enough to notice a mistake and reach the Undo button. */
const undoToastDurationMs = 20_000

export function ToastRegion() {
  const toast = currentToast.value
  const [heldToast, setHeldToast] = useState<typeof toast>(null)
  const isHeld = heldToast === toast

  // A toast stays for as long as the pointer or the focus is on it.
  useEffect(() => {
    if (toast === null || isHeld) return

    // Effects are cleaned up late, so this timer can fire after the next toast has appeared.
    const hideIfCurrent = () => currentToast.peek() === toast && hideToast()
    const timer = setTimeout(hideIfCurrent, toast.durationMs ?? (toast.onUndo ? undoToastDurationMs : toastDurationMs))
    return () => clearTimeout(timer)
  }, [toast, isHeld])

  const hold = () => setHeldToast(toast)
  const release = () => setHeldToast(null)
  const undo = async () => {
    hideToast()
    const error = await catchApiError(async () => toast?.onUndo?.())
    if (error !== null) showToast(getErrorMessages(error).join(' '))
  }

  return (
    <div role="status" onPointerEnter={hold} onPointerLeave={release} onFocusIn={hold} onFocusOut={release}>
      {toast && (
        <p class="toast row">
          {toast.message}
          {toast.onUndo && <Button variant="link" onClick={undo} label={t('Undo')} />}
        </p>
      )}
    </div>
  )
}
