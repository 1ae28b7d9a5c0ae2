import { carriers } from '@bazaar/contract/rules/shipping'
import { useState } from 'preact/hooks'
import { ApiRequestError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { usualCarrier } from '../orders/model/tracking-drafts.ts'
import { capitalize } from '../state/format.ts'
import { Button } from '../ui/button.tsx'
import { takeChosenFiles } from '../ui/chosen-files.ts'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { getErrorMessages } from '../ui/error-messages.ts'
import { Field } from '../ui/fields.tsx'
import { Notice, SumRow } from '../ui/layout.tsx'
import { askAboutMissingItems } from './missing-items-dialog.tsx'
import { OutdatedLabelsNotice } from './outdated-labels.tsx'
import { describeEmails, getRecipient } from './ship-orders.ts'
import { type Shipment, shipWithUndo } from './shipments.ts'
import {
  planTrackingImport,
  readTrackingUpload,
  type TrackingImportPlan,
  type TrackingUpload,
} from './tracking-import.ts'

/** Previews a carrier's file of tracking numbers, and then ships its orders. */
export function ImportDialog({ onClose }: { onClose: () => void }) {
  const [file, setFile] = useState<TrackingUpload | null>(null)
  const [problem, setProblem] = useState('')
  const [fallbackCarrier, setFallbackCarrier] = useState('')
  const [isReading, setReading] = useState(false)

  const plan = file && planTrackingImport(file)
  const needsCarrier = plan?.shipments.some(({ tracking }) => tracking?.carrier === '')
  const shipments = (plan?.shipments ?? []).map(shipment => withCarrier(shipment, fallbackCarrier))

  const read = async (chosen: File | undefined) => {
    setFile(null)
    setProblem('')
    if (chosen === undefined) return

    setReading(true)
    try {
      setFile(await readTrackingUpload(chosen))
    } catch (error) {
      if (!(error instanceof Error)) throw error
      setProblem(error instanceof ApiRequestError ? getErrorMessages(error).join(' ') : capitalize(error.message))
    } finally {
      setReading(false)
    }
  }

  // Closing first keeps the preview from listing each order as already shipped while the import runs.
  const confirm = async () => {
    onClose()
    if (needsCarrier && fallbackCarrier !== '') usualCarrier.value = fallbackCarrier

    const confirmed = new Set(await askAboutMissingItems(shipments.map(({ order }) => order)))
    await shipWithUndo(shipments.filter(({ order }) => confirmed.has(order)))
  }

  return (
    <Dialog title={t('Import tracking numbers')} onClose={onClose}>
      <Field
        label={t('File from your carrier')}
        hint={!file && t('A CSV file with a column of order numbers and a column of tracking numbers.')}
        error={problem}
      >
        <span class="button tracking-file">
          {file ? t('Choose another file') : t('Choose a file')}
          <input
            class="visually-hidden"
            type="file"
            accept=".csv,.tsv,.txt,.xlsx"
            disabled={isReading}
            onChange={event => read(takeChosenFiles(event.currentTarget)[0])}
          />
        </span>
      </Field>
      {isReading && <p role="status">{t('Reading the file…')}</p>}
      {file && plan && <ImportPreview fileName={file.name} plan={{ ...plan, shipments }} />}
      {needsCarrier && (
        <Field label={t('Carrier for rows without one')} hint={t('Without a carrier, customers get no tracking link.')}>
          <select value={fallbackCarrier} onChange={event => setFallbackCarrier(event.currentTarget.value)}>
            <option value="">{t('Carrier…')}</option>
            {carriers.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </Field>
      )}
      <ImportEffects shipments={shipments} />
      <DialogActions onCancel={onClose}>
        {shipments.length > 0 && (
          <Button
            variant="primary"
            onClick={confirm}
            label={
              shipments.some(({ order }) => order.packed)
                ? t('Import {count} tracking numbers', { count: shipments.length })
                : t('Mark {count} as shipped', { count: shipments.length })
            }
          />
        )}
      </DialogActions>
    </Dialog>
  )
}

const withCarrier = ({ order, tracking }: Shipment, fallbackCarrier: string): Shipment => ({
  order,
  tracking: tracking && { ...tracking, carrier: tracking.carrier || fallbackCarrier },
})

function ImportEffects({ shipments }: { shipments: readonly Shipment[] }) {
  const orders = shipments.map(({ order }) => order)
  const count = orders.filter(({ packed }) => packed).length
  const emailNote = describeEmails(orders, t('Online customers are emailed after a minute.'))

  return (
    <>
      {emailNote && <small>{emailNote}</small>}
      {count > 0 && (
        <small>
          {t('{count} orders are already shipped. They get their tracking numbers, but no new email.', { count })}
        </small>
      )}
    </>
  )
}

function ImportPreview({ fileName, plan: { shipments, skipped } }: { fileName: string; plan: TrackingImportPlan }) {
  const counts = { usable: shipments.length, count: shipments.length + skipped.length, fileName }

  return (
    <>
      <p role="status">{t('<b>{usable} of {count} rows</b> in {fileName} can be imported.', counts)}</p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: A region that scrolls must be reachable by keyboard. */}
      <section class="stack import-preview" tabIndex={0} aria-label={t('Preview')}>
        <OutdatedLabelsNotice orders={shipments.map(({ order }) => order)} />
        {skipped.length > 0 && (
          <Notice title={t('{count} rows will be skipped', { count: skipped.length })}>
            {skipped.map(({ row, message }) => (
              <p key={row}>{t('Row {row}: {message}', { row, message: capitalize(message) })}</p>
            ))}
          </Notice>
        )}
        <div class="sums">
          {shipments.map(({ order, tracking }) => (
            <SumRow
              key={order.number}
              label={`#${order.number} ${getRecipient(order)}`}
              amount={`${tracking?.carrier} ${abbreviate(tracking?.number ?? '')}`}
            />
          ))}
        </div>
      </section>
    </>
  )
}

/** The last digits are the ones that differ between the labels of one batch. */
const abbreviate = (number: string): string =>
  number.length > 13 ? `…${number.slice(-8, -4)} ${number.slice(-4)}` : number
