import { t } from '../../../shared/i18n.ts'
import { formatInteger } from '../../state/format.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { getVariantStock } from './editor-state.ts'
import { getVariantLabel, type ProductForm, type VariantForm } from './product-form.ts'
import type { Conflict } from './save-product.ts'

interface RemoveVariantsProps {
  form: ProductForm
  variants: readonly VariantForm[]
  onConfirm: () => void
  onClose: () => void
}

export function RemoveVariantsDialog({ form, variants, onConfirm, onClose }: RemoveVariantsProps) {
  const confirm = () => {
    onConfirm()
    onClose()
  }

  return (
    <Dialog title={t('Remove {count} variants?', { count: variants.length })} onClose={onClose}>
      <ul>
        {variants.map(variant => (
          <li key={variant.key} class="row between">
            {getVariantLabel(form, variant)}
            <span class="money">{t('{units} in stock', { units: formatInteger(getVariantStock(variant)) })}</span>
          </li>
        ))}
      </ul>
      <p class="quiet">{t('When you save, this stock is archived and no longer for sale. Orders aren’t affected.')}</p>
      <DialogActions onCancel={onClose}>
        <Button variant="danger" onClick={confirm} label={t('Remove')} />
      </DialogActions>
    </Dialog>
  )
}

type ConflictProps = { conflicts: readonly Conflict[] } & Record<'onOverwrite' | 'onDiscard' | 'onClose', () => void>

export function ConflictDialog({ conflicts, onOverwrite, onDiscard, onClose }: ConflictProps) {
  const overwrites = conflicts.some(({ isShortage }) => !isShortage)

  return (
    <Dialog title={overwrites ? t('Someone else changed this product') : t('Record a shortage?')} onClose={onClose}>
      {overwrites && <p>{t('Saving would overwrite these changes:')}</p>}
      <ul class="alert">
        {conflicts.map(conflict => (
          <li key={conflict.id}>{conflict.text}</li>
        ))}
      </ul>
      <DialogActions onCancel={onClose}>
        <Button onClick={onDiscard} label={t('Discard my changes')} />
        <Button variant="primary" onClick={onOverwrite} label={overwrites ? t('Overwrite') : t('Save')} />
      </DialogActions>
    </Dialog>
  )
}
