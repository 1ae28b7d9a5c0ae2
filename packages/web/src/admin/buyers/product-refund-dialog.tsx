import { dayMs } from '@bazaar/contract/util/days'
import { useEffect, useState } from 'preact/hooks'
import { requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { ActionError } from '../orders/components/order-dialog.tsx'
import { MessageComposer, useMessageDraft } from '../orders/dialogs/message-composer.tsx'
import { sendMessage } from '../orders/model/messages.ts'
import { isOnlineOrder } from '../orders/model/order-helpers.ts'
import { syncWithStripe } from '../orders/model/order-updates.ts'
import type { ProductGroup } from '../products/store-order.ts'
import { refreshAlerts } from '../state/alerts.ts'
import { formatCurrency } from '../state/format.ts'
import { archiveIfActive } from '../state/listing-state.ts'
import { products } from '../state/product-state.ts'
import { userCan } from '../state/shop-info.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { Checkbox } from '../ui/form.tsx'
import { Notice, SumRow } from '../ui/layout.tsx'
import type { BuyerSelection } from './buyer-selection.ts'
import { listVariants } from './guests.ts'
import {
  hasLeftShop,
  listOrderNumbers,
  type ProductOrder,
  selectByStatus,
  sumPlannedRefunds,
} from './product-orders.ts'
import { type ProductRefundOutcome, RefundResult } from './refund-result.tsx'
import { RefundRows } from './refund-rows.tsx'
import { refundProduct } from './refund-run.ts'
import { SelectionSummary } from './selection-summary.tsx'

/**
 * A repeated run starts with the last run's message. An order gets each text only once, so a retyped message with a
 * small difference would reach the same buyers again.
 */
const lastRun = persistedSignal('refund-run', { skus: '', text: '', at: 0 }, safeLocalStorage)

/** How long the last message is offered again. It leaves time for a bank debit to clear. */
const repeatWindowMs = 30 * dayMs

interface ProductRefundDialogProps {
  product: ProductGroup
  selection: BuyerSelection
  /** The checked orders. */
  rows: readonly ProductOrder[]
  leftOutCount: number
  onClose: () => void
}

/** Shows the preview, then the progress, and then the result. */
export function ProductRefundDialog({
  product,
  selection,
  rows: selected,
  leftOutCount,
  onClose,
}: ProductRefundDialogProps) {
  const { variants, skus, wantsArchiving } = selection
  const [includesShipped, setIncludesShipped] = useState(false)
  const shipped = selected.filter(row => hasLeftShop(row, skus))
  const rows = includesShipped ? selected : selected.filter(row => !hasLeftShop(row, skus))
  const ready = selectByStatus(rows, 'ready')
  const recipients = listOrderNumbers(rows.filter(({ plan }) => plan.status !== 'unpaid'))
  const message = useMessageDraft(recipients, getLastMessage(skus, selected))

  const onSale = skus.flatMap(name => products.value.get(name) ?? [])
  const canArchive = onSale.length > 0 && ready.length > 0 && userCan('stock')

  const { run, isBusy, error } = useAction()
  const [doneCount, setDoneCount] = useState(0)
  const [outcome, setOutcome] = useState<ProductRefundOutcome | null>(null)
  const [stopper, setStopper] = useState<AbortController | null>(null)
  const stop = () => stopper?.abort()
  useEffect(() => stop, [stopper])

  const start = async () => {
    const controller = new AbortController()
    setStopper(controller)
    lastRun.value = { skus: skus.join('\n'), text: message.text, at: Date.now() }

    // If Stripe is unreachable or rejects the key, this throws before any buyer is told of a refund.
    if (message.canSend && ready[0] !== undefined) await syncWithStripe(ready[0].order.number)
    if (canArchive && wantsArchiving && !controller.signal.aborted) await requestConcurrently(onSale, archiveIfActive)

    // A repeated run leaves out the orders that are already refunded, so all messages are queued before any refund.
    const sendsMessage = message.canSend && !controller.signal.aborted
    const sentMessage = sendsMessage ? await sendMessage(message.text, recipients) : null

    const result = await refundProduct(ready, { skus, signal: controller.signal, onProgress: setDoneCount })
    setOutcome({ ...result, sentMessage, includesShipped })
    void refreshAlerts()
  }

  const title = t('Refund {product}', { product: product.title })
  if (outcome !== null) {
    return (
      <Dialog key="result" isWide title={title} onClose={onClose}>
        <RefundResult outcome={outcome} selection={selection} />
        <DialogActions onCancel={onClose} />
      </Dialog>
    )
  }

  if (isBusy) {
    return (
      <Dialog key="progress" title={title} onClose={stop}>
        <progress aria-label={title} value={doneCount} max={ready.length} />
        <p>{t('{done} of {total} done. Keep this tab open.', { done: doneCount, total: ready.length })}</p>
        <div class="row end">
          <Button onClick={stop} label={t('Stop')} />
        </div>
      </Dialog>
    )
  }

  const amount = formatCurrency(sumPlannedRefunds(ready))

  return (
    <Dialog key="preview" isWide title={title} onClose={onClose}>
      <SelectionSummary product={product} variants={variants} leftOutCount={leftOutCount} />
      <RefundRows title={t('Will be refunded')} rows={ready} />
      <div class="sums">
        <SumRow class="total" label={t('Total')} amount={amount} />
      </div>
      <p class="quiet">
        {t('The money goes to the original payment methods, and you can’t undo this. Nothing is restocked.')}
      </p>
      <RefundRows title={t('Needs a look, and won’t be refunded')} rows={selectByStatus(rows, 'review')} />
      <RefundRows title={t('Not paid yet')} rows={selectByStatus(rows, 'unpaid')} />
      {!includesShipped && <RefundRows title={t('Shipped or picked up, and won’t be refunded')} rows={shipped} />}
      {shipped.length > 0 && (
        <Checkbox
          checked={includesShipped}
          onChange={() => setIncludesShipped(!includesShipped)}
          label={t('Include {count} shipped or picked-up orders', { count: shipped.length })}
        />
      )}
      {canArchive && (
        <Checkbox
          checked={wantsArchiving}
          onChange={() => selection.setArchiving(!wantsArchiving)}
          label={describeArchiving(product, skus)}
        />
      )}
      {onSale.length > 0 && !canArchive && (
        <Notice title={t('This stays on sale')}>
          {userCan('stock')
            ? t('To stop selling it, archive it under Products.')
            : t('Ask someone with the Products permission to archive it.')}
        </Notice>
      )}
      <MessageComposer draft={message} label={t('Message to the buyers (optional)')} extraEmailCount={ready.length} />
      <div class="stack dialog-footer">
        <ActionError error={error} />
        <DialogActions onCancel={onClose}>
          <Button
            variant="primary"
            disabled={ready.length === 0}
            onClick={() => run(start)}
            label={t('Refund {amount}', { amount })}
          />
        </DialogActions>
      </div>
    </Dialog>
  )
}

/** Returns an empty string unless this run continues the last one. */
function getLastMessage(skus: readonly string[], rows: readonly ProductOrder[]): string {
  const last = lastRun.peek()
  const isRecent = Date.now() - last.at < repeatWindowMs
  const hasEarlierOrder = rows.some(({ order }) => isOnlineOrder(order) && Date.parse(order.createdAt ?? '') <= last.at)
  return isRecent && hasEarlierOrder && last.skus === skus.join('\n') ? last.text : ''
}

function describeArchiving(product: ProductGroup, skus: readonly string[]): string {
  const variants = listVariants(product)
  const chosen = variants.filter(({ name }) => skus.includes(name)).map(({ label }) => label)
  const items = chosen.length === variants.length ? product.title : chosen.join(', ')
  return t('Archive {items} first, to stop sales online and in the Register', { items })
}
