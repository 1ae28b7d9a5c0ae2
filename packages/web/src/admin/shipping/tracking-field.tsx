import { carriers } from '@bazaar/contract/rules/shipping'
import { useComputed } from '@preact/signals'
import { t } from '../../shared/i18n.ts'
import { Input } from '../../shared/ui/components.tsx'
import {
  describeLabelConflict,
  isTrackingValid,
  setCarrier,
  setTrackingNumber,
  trackingDrafts,
} from '../orders/model/tracking-drafts.ts'

/** An order's tracking number. Once there is one, its carrier can be chosen too. */
export function TrackingField({ orderNumber }: { orderNumber: number }) {
  // The computed values keep a keystroke from rendering the fields of all the other orders.
  const draftSignal = useComputed(() => trackingDrafts.value.get(orderNumber))
  const conflict = useComputed(() => draftSignal.value && describeLabelConflict(orderNumber, draftSignal.value.number))
  const draft = draftSignal.value
  const isInvalid = draft !== undefined && !isTrackingValid(draft)
  const number = String(orderNumber)

  return (
    <div class="tracking">
      <Input
        aria-label={t('Tracking number for order #{number}', { number })}
        aria-invalid={isInvalid || undefined}
        placeholder={t('Tracking number')}
        spellcheck={false}
        data-field="tracking"
        data-order={orderNumber}
        value={draft?.number ?? ''}
        onValueChange={text => setTrackingNumber(orderNumber, text)}
      />
      {draft && (
        <select
          aria-label={t('Carrier for order #{number}', { number })}
          value={draft.carrier}
          onChange={event => setCarrier(orderNumber, event.currentTarget.value)}
        >
          <option value="">{t('Carrier…')}</option>
          {draft.carrier !== '' && !carriers.some(({ name }) => name === draft.carrier) && (
            <option>{draft.carrier}</option>
          )}
          {carriers.map(({ name }) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      )}
      {isInvalid && <small class="due">{t('Use only letters and digits.')}</small>}
      {conflict.value && (
        <small class="due" role="alert">
          {conflict.value}
        </small>
      )}
    </div>
  )
}
