import type { OrderWithBuyer } from '@bazaar/contract'
import { formatLabelsCsv, splitLabelFiles } from '@bazaar/products'
import { useEffect } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { loadOrdersToShip } from '../orders/model/order-cache.ts'
import { hasParcel } from '../orders/model/parcel-contents.ts'
import { today } from '../state/time-zone.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { downloadCsv } from '../ui/download.ts'
import { ErrorAlert } from '../ui/form.tsx'
import { showToast } from '../ui/toast-state.ts'
import { MissingAddressNotice } from './notices.tsx'
import { rememberExportedAddresses } from './outdated-labels.tsx'
import { targetOrders } from './selection.ts'
import { lacksAddress, parcelOrders } from './ship-orders.ts'

/** Exports addresses for a label service. */
export function ExportDialog({ onClose }: { onClose: () => void }) {
  const { run, isBusy, error } = useAction()
  const parcels = targetOrders.value.filter(hasParcel)
  const orders = parcels.filter(order => !lacksAddress(order))
  const files = orders.length === 0 ? [] : splitLabelFiles(orders)

  useEffect(() => void run(loadOrdersToShip), [])

  const download = async (fileOrders: readonly OrderWithBuyer[], index: number) => {
    const suffix = files.length > 1 ? `-${index + 1}` : ''
    await exportAddresses(fileOrders, `addresses-${today.peek()}${suffix}.csv`)
    if (files.length === 1) onClose()
  }

  return (
    <Dialog title={t('Export {count} addresses', { count: orders.length })} onClose={onClose}>
      <p>{t('Upload this file to your carrier to buy labels. Then import the tracking numbers here.')}</p>
      <small>
        {t('It works with services that let you map columns, such as Pirate Ship, Sendcloud, and Click & Drop.')}
      </small>
      {files.length > 1 && <p>{t('Label services limit file size, so the export is split into several files.')}</p>}
      <MissingAddressNotice orders={parcels.filter(lacksAddress)} />
      <ErrorAlert error={error} />
      <DialogActions onCancel={onClose}>
        {files.length > 0 &&
          files.map((fileOrders, index) => (
            <Button
              key={index}
              variant="primary"
              disabled={isBusy}
              onClick={() => run(() => download(fileOrders, index))}
              label={files.length > 1 ? t('Download file {index}', { index: index + 1 }) : t('Download CSV')}
            />
          ))}
      </DialogActions>
    </Dialog>
  )
}

async function exportAddresses(shownOrders: readonly OrderWithBuyer[], fileName: string): Promise<void> {
  // A corrected address causes no order event, and the event for a withdrawal may still be on its way.
  await loadOrdersToShip()

  const numbers = new Set(shownOrders.map(({ number }) => number))
  const orders = parcelOrders
    .peek()
    .filter(hasParcel)
    .filter(order => numbers.has(order.number) && !lacksAddress(order))
  if (orders.length > 0) downloadCsv(fileName, formatLabelsCsv(orders))
  rememberExportedAddresses(orders)

  const counts = { count: orders.length, all: shownOrders.length }
  showToast(
    counts.count === counts.all
      ? t('{count} addresses exported.', counts)
      : t('{count} of {all} addresses exported. The other orders can no longer be shipped.', counts),
  )
}
