import { type ExportTarget, exportProductsCsv, exportTargets } from '@bazaar/products'
import { selectExportedListings, selectExportedProducts } from '@bazaar/products/apply'
import { useState } from 'preact/hooks'
import { requestWithRetry } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { decimalSeparator } from '../state/format.ts'
import { baseUrl, externalUrl } from '../state/shop-urls.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { downloadCsv } from '../ui/download.ts'
import { ErrorAlert } from '../ui/form.tsx'
import { Notice } from '../ui/layout.tsx'
import { fetchLoadedShopInfo, fetchProductsAndListings } from './catalog.ts'

const targetLabels: Record<ExportTarget, { title: string; hint: string }> = {
  spreadsheet: { title: t('Spreadsheet'), hint: t('Edit it and import it again. Quantities are the units on hand.') },
  shopify: { title: 'Shopify', hint: t('Quantities are the available units.') },
  woocommerce: { title: 'WooCommerce', hint: t('Quantities are the available units.') },
}

export function ExportProductsButton() {
  const [isOpen, setOpen] = useState(false)

  return (
    <>
      <Button onClick={() => setOpen(true)} label={t('Export')} />
      {isOpen && <ExportProductsDialog onClose={() => setOpen(false)} />}
    </>
  )
}

function ExportProductsDialog({ onClose }: { onClose: () => void }) {
  const [target, setTarget] = useState<ExportTarget>('spreadsheet')
  const { run, isBusy, error } = useAction()
  const isSpreadsheet = target === 'spreadsheet'

  const download = async () => {
    const { products, listings } = await fetchProductsAndListings()
    const exported = selectExportedProducts(products, await fetchLoadedShopInfo())
    const shopUrl = externalUrl.peek() ?? baseUrl
    const exportId = isSpreadsheet
      ? (await requestWithRetry('POST', '/page/export-id', { isRepeatable: true })).data.exportId
      : null
    const details = { listings: selectExportedListings(listings), shopUrl, exportId }
    const csv = exportProductsCsv(exported, target, isSpreadsheet ? decimalSeparator : undefined, details)

    downloadCsv(isSpreadsheet ? 'products.csv' : `products-${target}.csv`, csv)
    onClose()
  }

  return (
    <Dialog title={t('Export products')} onClose={onClose}>
      <p>{t('The file has all active products, with their options, descriptions, and image URLs.')}</p>
      <fieldset class="card list" aria-label={t('Format')}>
        {exportTargets.map(choice => (
          <label key={choice} class="row">
            <input type="radio" name="format" checked={choice === target} onChange={() => setTarget(choice)} />
            <span class="grow">
              <b>{targetLabels[choice].title}</b>
              <small>{targetLabels[choice].hint}</small>
            </span>
          </label>
        ))}
      </fieldset>
      {!isSpreadsheet && externalUrl.value === null && (
        <Notice>{t('This shop runs only on this computer, so other shops can’t download its images.')}</Notice>
      )}
      <ErrorAlert error={error} />
      <DialogActions onCancel={onClose}>
        <Button variant="primary" disabled={isBusy} onClick={() => run(download)} label={t('Download CSV')} />
      </DialogActions>
    </Dialog>
  )
}
