import { maxBuyerFieldLength, maxNoteLength } from '@bazaar/contract/api/limits'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { ActionError } from '../orders/components/order-dialog.tsx'
import { loadSkusWithoutShipping } from '../orders/model/parcel-contents.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { Field, TextField } from '../ui/fields.tsx'
import { Form, type GetFormField } from '../ui/form.tsx'
import { createPayLaterOrder, isRegisterBusy, payLaterDraftKey } from './cart.ts'

/** The choices for how long an unpaid order stays reserved. */
const dayOptions = [1, 7, 14, 30]
const defaultDays = 7

/**
 * Takes an order that is paid and shipped later, such as one by phone.
 *
 * The browser saves unsubmitted input under each field's `name`. The customer's name is still called `reference`,
 * because renaming a field would lose what staff had typed into it before an upgrade.
 */
export function PayLaterDialog({ onClose }: { onClose: () => void }) {
  const { data: isLoaded, error } = useAsyncData(() => loadSkusWithoutShipping().then(() => true), [])
  const isDisabled = !isLoaded || isRegisterBusy.value

  const submit = async (getField: GetFormField) => {
    await createPayLaterOrder({ name: getField('reference'), note: getField('note'), days: Number(getField('days')) })
    onClose()
  }

  return (
    <Dialog title={t('Pay later')} onClose={onClose}>
      <Form class="stack" draftKey={payLaterDraftKey} onSubmit={submit}>
        <TextField label={t('Customer name')} name="reference" maxLength={maxBuyerFieldLength} autofocus />
        <TextField label={t('Staff note')} name="note" maxLength={maxNoteLength} />
        <Field label={t('Reserve for')} hint={t('If it isn’t paid by then, the items go back in stock.')}>
          <select name="days">
            {dayOptions.map(days => (
              <option key={days} value={days} selected={days === defaultDays}>
                {t('{count} days', { count: days })}
              </option>
            ))}
          </select>
        </Field>
        <ActionError error={error} />
        <DialogActions onCancel={onClose}>
          <Button variant="primary" type="submit" disabled={isDisabled} label={t('Create order')} />
        </DialogActions>
      </Form>
    </Dialog>
  )
}
