import { carriers } from '@bazaar/contract/rules/shipping'
import { useComputed } from '@preact/signals'
import { t } from '../../shared/i18n.ts'
import { Input } from '../../shared/ui/components.tsx'
import { isTrackingValid, setCarrier, setTrackingNumber, trackingDrafts } from './tracking-drafts.ts'

/** An order's tracking number. Once there is one, its carrier can be chosen too. */
export function TrackingField({ orderNumber }: { orderNumber: number }) {
  // The computed value keeps a keystroke from rendering the fields of all the other orders.
  const draft = useComputed(() => trackingDrafts.value.get(orderNumber)).value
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
    </div>
  )
}
