import type { OrderWithBuyer } from '@bazaar/contract'
import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { route } from '../state/router.ts'
import { Button } from '../ui/button.tsx'
import { DetailPanel } from '../ui/split-view.tsx'
import {
  ActionError,
  type DialogName,
  type DialogState,
  openDialog,
  useDialogState,
} from './components/order-dialog.tsx'
import { OrderLineItems } from './components/order-items.tsx'
import { StatusBadge, TestBadge } from './components/order-labels.tsx'
import { ReplacementLinks, useReplacements } from './components/replacement-links.tsx'
import { TimelineSection, useHistory, useOrderEmails } from './components/timeline-section.tsx'
import { CustomerSection } from './customer-section.tsx'
import { CustomerDialog, EraseDialog } from './dialogs/customer-dialogs.tsx'
import { CancelDialog, ReservationDialog, TrackingDialog, UnshipDialog } from './dialogs/fulfillment-dialogs.tsx'
import { LinksDialog } from './dialogs/links-dialog.tsx'
import { OrderMessageDialog } from './dialogs/message-composer.tsx'
import { PaidDialog } from './dialogs/paid-dialog.tsx'
import { RefundDialog, RepaidDialog, ReturnDialog } from './dialogs/refund-dialog.tsx'
import { ReplacementDialog } from './dialogs/replacement-dialog.tsx'
import { cachedOrders, loadRoutedOrder } from './model/order-cache.ts'
import { useOrderControls } from './model/order-controls.ts'
import { countRemovedUnits } from './model/order-timeline.ts'
import { OrderActions } from './order-actions.tsx'
import { OrderNotices } from './order-notices.tsx'

const dialogs: Record<DialogName, ComponentType<{ state: DialogState }>> = {
  refund: RefundDialog,
  repaid: RepaidDialog,
  return: ReturnDialog,
  replace: ReplacementDialog,
  cancel: CancelDialog,
  paid: PaidDialog,
  reserve: ReservationDialog,
  tracking: TrackingDialog,
  unship: UnshipDialog,
  address: CustomerDialog,
  resend: ({ state }) => <CustomerDialog state={state} resends />,
  message: OrderMessageDialog,
  links: LinksDialog,
  erase: EraseDialog,
}

const isDialogName = (name: string | null): name is DialogName => name !== null && Object.hasOwn(dialogs, name)

export function OrderPanel({ number }: { number: number }) {
  const { run, error } = useAction()
  const [isFresh, setFresh] = useState(false)
  const order = cachedOrders.value.get(number)
  const { action } = route.value

  // The list may have an older version of the order, and a link from elsewhere mustn't open a dialog on that.
  // The event for a new withdrawal lacks the customer's words, so that reloads the order too.
  const withdrawalCount = order?.payment?.withdrawals?.length
  useEffect(() => void run(() => loadRoutedOrder(number)).then(() => setFresh(true)), [withdrawalCount])

  if (order === undefined) {
    const header = error ? <ActionError error={error} /> : <p class="quiet">{t('Loading the order…')}</p>
    return <DetailPanel title={`#${number}`} header={header} />
  }

  return (
    <>
      <OrderDetailsPanel order={order} loadError={<ActionError error={error} />} />
      {isFresh && isDialogName(action) && <OpenDialog key={action} name={action} order={order} />}
    </>
  )
}

function OpenDialog({ name, order }: { name: DialogName; order: OrderWithBuyer }) {
  const Dialog = dialogs[name]
  return <Dialog state={useDialogState(order)} />
}

function OrderDetailsPanel({ order, loadError }: { order: OrderWithBuyer } & Slots<'loadError'>) {
  const controls = useOrderControls(order)
  const replacements = useReplacements(order)
  const emails = useOrderEmails(order)
  const { history, error: historyError } = useHistory(order)

  const badges = (
    <>
      <StatusBadge order={order} />
      <TestBadge order={order} />
    </>
  )
  const header = (
    <>
      {loadError}
      <ActionError error={controls.error} />
      <OrderNotices order={order} controls={controls} emails={emails} />
      <ReplacementLinks order={order} replacements={replacements} controls={controls} />
      <OrderActions order={order} replacements={replacements.orders} controls={controls} />
    </>
  )

  return (
    <DetailPanel title={`#${order.number}`} state={badges} header={header}>
      <section class="stack">
        <OrderLineItems order={order} removed={countRemovedUnits(order, history?.orderEntries ?? [])} />
      </section>
      <CustomerSection order={order} />
      <TimelineSection order={order} emails={emails} history={history} error={historyError} />
      {(order.buyer ?? order.note ?? order.withdrawnItems) !== undefined && (
        <div>
          <Button variant="link" onClick={() => openDialog(order, 'erase')} label={t('Erase personal data')} />
        </div>
      )}
    </DetailPanel>
  )
}
