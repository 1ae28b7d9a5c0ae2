/** The dialogs that move an order along: shipping it, reserving it for longer, and canceling it. */

import type { OrderDetails, RefundMethod } from '@bazaar/contract'
import { maxCarrierLength } from '@bazaar/contract/api/limits'
import { withoutWaiver } from '@bazaar/contract/rules/exchange-refunds'
import { carriers, guessCarrier, isValidTrackingNumber, normalizeTrackingNumber } from '@bazaar/contract/rules/shipping'
import { useId, useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { formatCurrency } from '../../state/format.ts'
import { Field, TextField } from '../../ui/fields.tsx'
import { Notice } from '../../ui/layout.tsx'
import { MissingItemsNotice } from '../components/missing-items-notice.tsx'
import { type DialogState, OrderDialog } from '../components/order-dialog.tsx'
import { AwayItemsNotice, ReplacementList, useReplacements } from '../components/replacement-links.tsx'
import { isRefundedOnCancellation, isRestockedByDefault, submitCancellation } from '../model/cancel-order.ts'
import { getCachedOriginal } from '../model/order-cache.ts'
import { countUnreturnedUnits, getLineTitle } from '../model/order-helpers.ts'
import { canRefund, listProblems } from '../model/order-status.ts'
import { formatDuration } from '../model/order-timeline.ts'
import { assertUnchangedInStripe, shipOrder, updateOrderIfUnchanged } from '../model/order-updates.ts'
import { manualRefundHint } from '../model/refund-form.ts'
import { getDueAfterCancellation, getRefundableAmount } from '../model/refund-plan.ts'
import { getDueForCanceledReplacement, isUnsent, type ReturnRow, returnReplacedItems } from '../model/return-plan.ts'
import { describeLabelConflict } from '../model/tracking-drafts.ts'
import { willCustomerSeeTracking } from '../model/tracking-visibility.ts'
import { RefundMethodField } from './refund-method-field.tsx'
import { RestockField, useRestockChoice } from './restock-choice.tsx'
import { EarlierRefunds, StripeCheckStatus, useStripeCheck } from './stripe-check.tsx'

/** Ships an order with an optional tracking number, or corrects the tracking of one that has shipped. */
export function TrackingDialog({ state }: { state: DialogState }) {
  const { order } = state
  const [typedNumber, setTypedNumber] = useState(order.tracking?.number ?? '')
  const [typedCarrier, setTypedCarrier] = useState<string | null>(null)
  const carrierListId = useId()

  const number = normalizeTrackingNumber(typedNumber)
  const isValid = number === '' || isValidTrackingNumber(number)
  const isNumberNew = number !== order.tracking?.number
  const carrier = typedCarrier ?? (isNumberNew ? guessCarrier(typedNumber) : null) ?? order.tracking?.carrier ?? ''
  const tracking = number === '' ? null : { carrier: carrier.trim(), number }

  const shipAction = {
    label: tracking === null ? t('Ship without tracking') : t('Mark as shipped'),
    run: () => shipOrder(order, tracking ?? undefined),
  }
  const saveAction = { label: t('Save'), run: () => updateOrderIfUnchanged(order, { tracking }) }
  const action = { ...(order.packed ? saveAction : shipAction), isDisabled: !isValid || order.state !== 'placed' }
  const title = order.packed ? t('Edit tracking') : t('Ship order #{number}', { number: order.number })

  return (
    <OrderDialog state={state} title={title} action={action}>
      {!order.packed && listProblems(order).includes('withdrawn') && (
        <Notice title={t('The customer withdrew from the contract')}>
          {t('Ship it only if they’ve told you that they still want it.')}
        </Notice>
      )}
      <MissingItemsNotice order={order} />
      <TextField
        label={t('Tracking number')}
        autofocus
        hint={order.packed ? t('Leave it empty to remove the tracking.') : t('Type it, or scan the label.')}
        error={
          isValid
            ? describeLabelConflict(order.number, number)
            : t('A tracking number can have up to 64 letters and digits.')
        }
        value={typedNumber}
        onValueChange={setTypedNumber}
      />
      <TextField
        label={t('Carrier')}
        hint={
          willCustomerSeeTracking(order)
            ? t('With a carrier from the list, the customer gets a tracking link.')
            : t('With a carrier from the list, you can track the parcel from this order.')
        }
        list={carrierListId}
        maxLength={maxCarrierLength}
        value={carrier}
        onValueChange={setTypedCarrier}
      />
      <datalist id={carrierListId}>
        {carriers.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </OrderDialog>
  )
}

/** Only a shipped order can have a tracking number, so this asks before the number is lost. */
export function UnshipDialog({ state }: { state: DialogState }) {
  const { order } = state
  const { number, tracking } = order
  const action = { label: t('Mark as not shipped'), run: () => updateOrderIfUnchanged(order, { packed: false }) }

  return (
    <OrderDialog state={state} title={t('Mark order #{number} as not shipped?', { number })} action={action}>
      {tracking && (
        <p class="user-text">
          {t('This removes its tracking number, <b>{tracking}</b>.', {
            tracking: `${tracking.carrier} ${tracking.number}`.trim(),
          })}
        </p>
      )}
    </OrderDialog>
  )
}

const daySeconds = 86_400
const reservationChoices = [900, 3600, ...[1, 3, 7, 14, 30].map(days => days * daySeconds)]

export function ReservationDialog({ state }: { state: DialogState }) {
  const { order } = state
  const [seconds, setSeconds] = useState(7 * daySeconds)
  const action = { label: t('Reserve items'), run: () => updateOrderIfUnchanged(order, { hold: seconds }) }

  return (
    <OrderDialog state={state} title={t('Reserve order #{number}', { number: order.number })} action={action}>
      <Field label={t('Payment due in')} hint={t('If it’s still unpaid by then, the items go back in stock.')}>
        <select value={seconds} onChange={event => setSeconds(Number(event.currentTarget.value))}>
          {reservationChoices.map(choice => (
            <option key={choice} value={choice}>
              {formatDuration(choice)}
            </option>
          ))}
        </select>
      </Field>
    </OrderDialog>
  )
}

export function CancelDialog({ state }: { state: DialogState }) {
  const { order } = state
  const isPaid = order.state === 'placed'
  const replacements = useReplacements(order)
  const { rows } = replacements
  const restockChoice = useRestockChoice(order, replacements, rows, isRestockedByDefault(order))
  const [method, setMethod] = useState<RefundMethod>()
  const stripeCheck = useStripeCheck(state, method)
  const title = t('Cancel order #{number}?', { number: order.number })
  const methodField = <RefundMethodField key="method" order={order} method={method} onChange={setMethod} />

  if (stripeCheck.isChecking) {
    return (
      <OrderDialog state={state} title={title} dismissLabel={t('Keep order')}>
        <StripeCheckStatus {...stripeCheck} />
        {stripeCheck.offersOtherMethods && methodField}
      </OrderDialog>
    )
  }

  if (order.state === 'cancelled' || order.payment?.dispute !== undefined) {
    return (
      <OrderDialog state={state} title={title}>
        <p>
          {order.state === 'cancelled'
            ? t('This order is already canceled.')
            : t('You can’t refund this order until the dispute is closed.')}
        </p>
      </OrderDialog>
    )
  }

  const { restock, warning, isChecking } = restockChoice
  const refundsNow = isRefundedOnCancellation(order)
  const amount = refundsNow ? getRefundableAmount(order) : getDueAfterCancellation(withoutWaiver(order, rows))
  const values = { amount: formatCurrency(amount) }
  const count = isPaid ? rows.reduce((sum, { units }) => sum + units, 0) : countUnreturnedUnits(order)

  const action = {
    label: refundsNow ? t('Cancel and refund {amount}', values) : t('Cancel order'),
    isDangerous: true,
    isDisabled: isChecking,
    run: async () => {
      if (refundsNow && method === undefined) await assertUnchangedInStripe(order)
      const rest = await returnReplacedItems(order, restockChoice)
      await submitCancellation(rest.order, restock, method)
    },
  }

  return (
    <OrderDialog state={state} title={title} action={action} dismissLabel={t('Keep order')}>
      <EarlierRefunds order={order} />
      <ReplacementList {...replacements} />
      <AwayItemsNotice order={order} />
      {rows.some(({ kind }) => kind === 'exchanged') && <CanceledItems rows={rows} />}
      {refundsNow && canRefund(order) && methodField}
      {refundsNow && (
        <p>{method ? manualRefundHint : t('{amount} goes back to the original payment method.', values)}</p>
      )}
      {amount > 0 && !refundsNow && (
        <Notice title={t('You’ll owe the customer {amount}', values)}>
          {t('Pay the customer back the way they paid you, and then record the refund.')}
        </Notice>
      )}
      <OriginalRefundNotice order={order} others={replacements.orders} />
      {order.state === 'held' && warning === null && <p>{t('The reserved items go back in stock.')}</p>}
      {order.payment?.status === 'processing' && (
        <p>{t('If the bank debit still clears, it’s refunded automatically.')}</p>
      )}
      {(isPaid || warning !== null) && count > 0 && (
        <RestockField choice={restockChoice} label={t('Put {count} items back in stock', { count })} />
      )}
      <p class="quiet">{t('You can’t undo this.')}</p>
    </OrderDialog>
  )
}

/** Canceling a replacement counts as a return, so a refund becomes due on the original order, which was paid. */
function OriginalRefundNotice({ order, others }: { order: OrderDetails; others: readonly OrderDetails[] }) {
  const original = getCachedOriginal(order)
  const amount = original ? getDueForCanceledReplacement(order, original, others) : 0
  if (original === undefined || amount <= 0) return null

  return (
    <Notice title={t('You’ll owe the customer {amount}', { amount: formatCurrency(amount) })}>
      {t('Order #{number} will show this refund as due. No money moves until you refund it there.', {
        number: original.number,
      })}
    </Notice>
  )
}

function CanceledItems({ rows }: { rows: readonly ReturnRow[] }) {
  const format = ({ item, units }: ReturnRow) => `${units} × ${getLineTitle(item.line)}`
  const sent = rows.filter(row => !isUnsent(row)).map(format)
  const unsent = rows.filter(isUnsent).map(format)

  return (
    <>
      {sent.length > 0 && <p>{t('This takes back: {items}', { items: sent.join(', ') })}</p>}
      {unsent.length > 0 && <p>{t('This won’t be sent: {items}', { items: unsent.join(', ') })}</p>}
    </>
  )
}
