import type { Sales } from '@bazaar/client'
import { getSamplePrice } from '@bazaar/contract/rules/samples'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { isTrial } from '../state/sample-products.ts'
import { isOwner } from '../state/shop-info.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { showToast } from '../ui/toast-state.ts'
import { PracticeSales } from './practice-sales.tsx'
import { voidPracticeSales } from './void-practice-sales.ts'

/** Lets the owner void the Register's paid sales of samples, if the report has a product with a sample's name. */
export function VoidSamplesButton({ report }: { report: Sales | null }) {
  const [isOpen, setOpen] = useState(false)
  const hasSamples = report?.data.some(({ name }) => getSamplePrice(name) !== undefined) === true

  return (
    <>
      {hasSamples && isOwner.value && !isTrial.value && (
        <Button label={t('Void sample sales')} onClick={() => setOpen(true)} />
      )}
      {isOpen && <VoidSamplesDialog onClose={() => setOpen(false)} />}
    </>
  )
}

function VoidSamplesDialog({ onClose }: { onClose: () => void }) {
  const [selected, setSelected] = useState<readonly number[]>([])
  const { run, error, isBusy } = useAction()

  const submit = async () => {
    await voidPracticeSales(selected)
    showToast(t('The selected sales were voided.'))
    onClose()
  }

  return (
    <Dialog title={t('Void sample sales')} onClose={onClose}>
      <PracticeSales
        since={undefined}
        selected={selected}
        onChange={setSelected}
        emptyText={t('The Register has no paid sales of sample products.')}
      />
      {selected.length > 0 && <p class="quiet">{t('You can’t undo this.')}</p>}
      <ErrorAlert error={error} />
      <DialogActions onCancel={onClose}>
        <Button
          variant="danger"
          disabled={selected.length === 0 || isBusy}
          onClick={() => run(submit)}
          label={t('Void selected sales')}
        />
      </DialogActions>
    </Dialog>
  )
}
