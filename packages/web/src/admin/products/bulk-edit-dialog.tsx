import { maxListingLabelLength } from '@bazaar/contract/store/listing-rules'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { remainingSampleProducts } from '../state/sample-products.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { Field, TextField } from '../ui/fields.tsx'
import { Checkbox, Form } from '../ui/form.tsx'
import { checkLaunchTime, parseLaunchTime } from '../ui/launch-time.ts'
import { LaunchTimeField } from '../ui/launch-time-field.tsx'
import { Notice } from '../ui/layout.tsx'
import { showToast } from '../ui/toast-state.ts'
import { type BulkChange, changeProducts, type Failures } from './bulk-changes.ts'
import { FailureAlert } from './bulk-failure-alert.tsx'
import type { ProductSelection } from './bulk-selection.ts'
import { CategoryOptions, newCategory } from './editor/category-options.tsx'
import type { ProductGroup } from './store-order.ts'

/** The value of the "Don't change" choices. No category has a line break. */
const unchanged = '\nunchanged'

const initialForm = { launchTime: '', clearsLaunchTime: false, status: unchanged, category: unchanged, newName: '' }
type EditForm = typeof initialForm
type FieldsProps = { form: EditForm; set: (changes: Partial<EditForm>) => void }

export function EditDialog({ selection, onClose }: { selection: ProductSelection; onClose: () => void }) {
  const [form, setForm] = useState(initialForm)
  const [timeError, setTimeError] = useState<string>()
  const [failures, setFailures] = useState<Failures>(new Map())
  const [isSaving, setSaving] = useState(false)

  // Editing a sample makes it the owner's product, which a live store would then sell.
  const isSample = ({ skus }: ProductGroup) =>
    skus.some(({ name }) => remainingSampleProducts.value.some(sample => sample.name === name))
  const samples = selection.groups.filter(isSample)
  const groups = selection.groups.filter(group => !isSample(group))
  const count = groups.length

  const set = (changes: Partial<EditForm>) => {
    setForm(current => ({ ...current, ...changes }))
    setTimeError(undefined)
  }

  const save = async () => {
    const hasTime = form.launchTime !== '' && !form.clearsLaunchTime
    const error = hasTime ? checkLaunchTime(form.launchTime) : undefined
    if (error !== undefined) return setTimeError(error)

    const change = toChange(form)
    if (Object.keys(change).length === 0) return onClose()

    setFailures(new Map())
    setSaving(true)
    const failed = await changeProducts(groups, () => change).finally(() => setSaving(false))
    if (failed.size < count) showToast(t('{count} products updated.', { count: count - failed.size }))
    if (failed.size === 0) return onClose()

    setFailures(failed)
    selection.replace([...failed.keys()])
  }

  // Closing wouldn't stop the save, and would hide its failures.
  const cancel = () => isSaving || onClose()

  return (
    <Dialog title={t('Edit {count} products', { count })} onClose={cancel}>
      <Form class="stack" onSubmit={save}>
        {samples.length > 0 && (
          <Notice title={t('Sample products are skipped')}>{samples.map(({ title }) => title).join(', ')}</Notice>
        )}
        {!form.clearsLaunchTime && (
          <LaunchTimeField
            hint={t('Leave this empty to keep each product’s launch time.')}
            error={timeError}
            value={form.launchTime}
            onValueChange={launchTime => set({ launchTime })}
          />
        )}
        <Checkbox
          label={t('Remove the launch time, and sell active products right away')}
          checked={form.clearsLaunchTime}
          onChange={event => set({ clearsLaunchTime: event.currentTarget.checked })}
        />
        <Field label={t('Status')}>
          <select value={form.status} onChange={event => set({ status: event.currentTarget.value })}>
            <option value={unchanged}>{t('Don’t change')}</option>
            <option value="active">{t('Active')}</option>
            <option value="draft">{t('Draft')}</option>
          </select>
        </Field>
        <CategoryFields form={form} set={set} />
        <FailureAlert failures={failures} />
        <DialogActions onCancel={cancel}>
          <Button variant="primary" type="submit" disabled={count === 0} aria-busy={isSaving} label={t('Save')} />
        </DialogActions>
      </Form>
    </Dialog>
  )
}

const CategoryFields = ({ form, set }: FieldsProps) => (
  <>
    <Field label={t('Category')}>
      <select value={form.category} onChange={event => set({ category: event.currentTarget.value })}>
        <option value={unchanged}>{t('Don’t change')}</option>
        <CategoryOptions />
      </select>
    </Field>
    {form.category === newCategory && (
      <TextField
        label={t('Category name')}
        required
        pattern=".*\S.*"
        maxLength={maxListingLabelLength}
        value={form.newName}
        onValueChange={newName => set({ newName })}
      />
    )}
  </>
)

function toChange({ launchTime, clearsLaunchTime, status, category, newName }: EditForm): BulkChange {
  const change: BulkChange = {}
  if (clearsLaunchTime) change.opens = null
  else if (launchTime !== '') change.opens = parseLaunchTime(launchTime)
  if (status !== unchanged) change.isDraft = status === 'draft'
  if (category !== unchanged) change.category = (category === newCategory ? newName.trim() : category) || null
  return change
}
