/** An exchange or its refund takes several requests. These notices say what is left to do. */

import type { OrderDetails } from '@bazaar/contract'
import { getReturnedValue } from '@bazaar/contract/rules/exchange-refunds'
import { sumAmounts } from '@bazaar/contract/rules/money'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { formatCurrency } from '../../state/format.ts'
import { getKnownTitle } from '../../state/listing-state.ts'
import { hasPendingRequest } from '../../state/outbox.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { Notice } from '../../ui/layout.tsx'
import type { OrderControls } from '../model/order-controls.ts'
import { getLineTitle } from '../model/order-helpers.ts'
import { waiveRefund } from '../model/order-updates.ts'
import { getOutstandingRefund } from '../model/refund-plan.ts'
import { type Item, isRoundingError, recordOldUnit } from '../model/replacements.ts'
import { recordReturn } from '../model/return-plan.ts'

type Action = [label: string, run: () => Promise<unknown>]
type WriteOff = { item: Item; product: string }
type Step = { text: string; actions?: Action[]; isNeutral?: boolean; writeOff?: WriteOff }
type Props = { order: OrderDetails; items: readonly Item[]; controls: OrderControls }

export function ExchangeSteps({ order, items, controls }: Props) {
  const [askedWriteOff, setAskedWriteOff] = useState<WriteOff | null>(null)
  const isBusy = controls.isBusy || hasPendingRequest('/orders')
  const steps = [...items.flatMap(item => listItemSteps(order, item)), ...listMoneySteps(order, items)]

  // A slow double click would restock two units. With its text in the key, the notice is replaced after the first,
  // and the admin ignores a second click that lands on a new element.
  const notices = steps.map(({ text, actions = [], isNeutral, writeOff }, index) => (
    <Notice key={`${index} ${text}`} isNeutral={isNeutral}>
      <p>{text}</p>
      {actions.map(([label, run]) => (
        <Button key={label} class="exchange-step" disabled={isBusy} onClick={() => controls.run(run)} label={label} />
      ))}
      {writeOff && (
        <Button
          class="exchange-step"
          disabled={isBusy}
          onClick={() => setAskedWriteOff(writeOff)}
          label={t('Write off')}
        />
      )}
    </Notice>
  ))

  return (
    <>
      {notices}
      {askedWriteOff && (
        <WriteOffDialog {...askedWriteOff} controls={controls} onClose={() => setAskedWriteOff(null)} />
      )}
    </>
  )
}

type WriteOffDialogProps = WriteOff & { controls: OrderControls; onClose: () => void }

/** `item` is a snapshot, so confirming after someone else recorded that unit doesn't write off a second one. */
function WriteOffDialog({ item, product, controls, onClose }: WriteOffDialogProps) {
  const confirm = () => {
    onClose()
    void controls.run(() => recordOldUnit(item, { restock: false }))
  }

  return (
    <Dialog title={t('Write off 1 × {product}?', { product })} onClose={onClose}>
      <p>{t('The old item is no longer expected back, and nothing is restocked.')}</p>
      <p class="quiet">{t('You can’t undo this.')}</p>
      <DialogActions onCancel={onClose}>
        <Button variant="danger" onClick={confirm} label={t('Write off')} />
      </DialogActions>
    </Dialog>
  )
}

function listItemSteps(shown: OrderDetails, item: Item): Step[] {
  const { order, line, paidLine, kept, old, away, unrecorded } = item
  const product = getLineTitle(line)
  const steps: Step[] = []
  if (kept < 0)
    steps.push({
      text: t('{product} was both replaced and returned. Check whether the customer should keep its replacement.', {
        product,
      }),
    })

  if (old && away > 0 && (!shown.replaces || shown.number === order.number)) {
    const oldProduct = getKnownTitle(old.sku)
    const text = t('Replaced, and not back in stock: {units} × {product}', { units: away, product: oldProduct })
    const actions: Action[] = [[t('Old item is back'), () => recordOldUnit(item)]]
    steps.push({ text, actions, isNeutral: true, writeOff: { item, product: oldProduct } })
  }

  if (unrecorded > 0 && shown.lines.includes(paidLine)) {
    const text = order.packed
      ? t('{product} is back, but this order doesn’t show its refund as due yet.', { product })
      : t('{product} wasn’t sent, but this order doesn’t show its refund as due yet.', { product })
    steps.push({
      text,
      actions: [[t('Record return'), () => recordReturn(shown, new Map([[paidLine.name, unrecorded]]), false)]],
    })
  }
  return steps
}

/** If the return came first, the order should waive the value of the replacements that the customer keeps. */
function listMoneySteps(order: OrderDetails, items: readonly Item[]): Step[] {
  const waived = items.filter(({ isRefundWaived, paidLine }) => isRefundWaived && order.lines.includes(paidLine))
  if (waived.length === 0 || order.state !== 'placed') return []

  const keptValue = getReturnedValue(
    order,
    waived.map(item => ({ item, units: item.kept })),
  )
  const unwaived = sumAmounts([keptValue, -(order.waived ?? 0)])
  if (isRoundingError(unwaived)) return []
  if (unwaived < 0 && waived.some(({ returned }) => returned > 0)) {
    return [{ text: t('A replacement is back. If you owe the customer for it, click Mark as not settled.') }]
  }

  const amount = Math.min(unwaived, getOutstandingRefund(order))
  const text = t('A returned item was replaced, but its refund still shows as due.')
  const label = t('Mark {amount} as settled', { amount: formatCurrency(amount) })
  return amount > 0 ? [{ text, actions: [[label, () => waiveRefund(order, amount)]] }] : []
}
