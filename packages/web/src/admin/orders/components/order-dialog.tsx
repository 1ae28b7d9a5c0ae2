import type { OrderWithBuyer } from '@bazaar/contract'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { ApiRequestError } from '../../../shared/api.ts'
import type { Slots } from '../../../shared/ui/components.tsx'
import { useAction } from '../../../shared/ui/hooks.ts'
import { hasPendingRequest } from '../../state/outbox.ts'
import { buildHref, replaceRoute, route } from '../../state/router.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { getErrorMessages } from '../../ui/error-messages.ts'
import { Notice } from '../../ui/layout.tsx'
import { cachedOrders } from '../model/order-cache.ts'
import { assertSameStatus, explainingConflicts } from '../model/order-updates.ts'

/** The last segment of a dialog's URL, as in `#orders/7/refund`. */
export type DialogName =
  | 'refund'
  | 'repaid'
  | 'return'
  | 'replace'
  | 'cancel'
  | 'paid'
  | 'reserve'
  | 'tracking'
  | 'unship'
  | 'address'
  | 'resend'
  | 'message'
  | 'links'
  | 'erase'

export const openDialog = ({ number }: { number: number }, name: DialogName): void =>
  replaceRoute(buildHref('orders', number, name))

/** The user may have moved on while a request was under way. */
export function closeDialog(number: number, name: string | null): void {
  const { view, itemId, action } = route.peek()
  if (view === 'orders' && itemId === String(number) && action === name) replaceRoute(buildHref('orders', number))
}

export interface DialogState {
  /** The order as the dialog shows it. It follows other people's changes only after the user has been told of them. */
  readonly order: OrderWithBuyer
  readonly isBusy: boolean
  readonly error: ApiRequestError | null
  readonly close: () => void
  /**
   * Shows the order that `load` returns, or else its error. `assertSame` reports a change. The default reports only a
   * changed status.
   */
  readonly reload: (load: () => Promise<OrderWithBuyer>, assertSame?: typeof assertSameStatus) => Promise<unknown>
  /** Closes the dialog if the action succeeds. */
  readonly submit: (action: () => Promise<unknown>) => Promise<void>
}

export function useDialogState(latest: OrderWithBuyer): DialogState {
  const [order, setOrder] = useState(latest)
  const [name] = useState(route.peek().action)
  const { run, isBusy, error } = useAction()
  const close = () => closeDialog(order.number, name)

  const reload = (load: () => Promise<OrderWithBuyer>, assertSame = assertSameStatus) =>
    run(async () => {
      const loaded = await load()
      setOrder(loaded)
      assertSame(order, loaded)
    })

  const submit = async (action: () => Promise<unknown>) => {
    const succeeded = await run(() => explainingConflicts(order, action))
    if (succeeded) close()
    else setOrder(cachedOrders.peek().get(order.number) ?? order)
  }

  return { order, isBusy: isBusy || hasPendingRequest(`/orders/${order.number}`), error, close, reload, submit }
}

interface OrderDialogProps extends Slots<'children'> {
  state: DialogState
  title: string
  /** Without an action, the dialog only explains something. */
  action?: { label: string; run: () => Promise<unknown>; isDisabled?: boolean; isDangerous?: boolean } | undefined
  /** Replaces "Cancel", which would be ambiguous next to "Cancel order". */
  dismissLabel?: string
}

export function OrderDialog({ state, title, action, dismissLabel, children }: OrderDialogProps) {
  const { isBusy, error, close, submit } = state
  const isDisabled = isBusy || action?.isDisabled === true

  const handleSubmit = (event: SubmitEvent) => {
    event.preventDefault()
    if (action !== undefined && !isDisabled) void submit(action.run)
  }

  const submitButton = action && (
    <Button
      type="submit"
      variant={action.isDangerous ? 'danger' : 'primary'}
      disabled={isDisabled}
      label={action.label}
    />
  )

  return (
    <Dialog title={title} onClose={close}>
      <form class="stack" aria-busy={isBusy} onSubmit={handleSubmit}>
        {children}
        <div class="stack dialog-footer">
          <ActionError error={error} />
          {dismissLabel === undefined ? (
            <DialogActions onCancel={close}>{submitButton}</DialogActions>
          ) : (
            <div class="row wrap end">
              <Button onClick={close} label={dismissLabel} />
              {submitButton}
            </div>
          )}
        </div>
      </form>
    </Dialog>
  )
}

/** Unlike `ErrorAlert`, this doesn't claim that nothing has changed, because some actions take several steps. */
export function ActionError({ error }: { error: ApiRequestError | null }): ComponentChildren {
  return error && <Notice isAlert title={getErrorMessages(error).join(' ')} />
}
