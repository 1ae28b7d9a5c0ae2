import type { OrderWithBuyer } from '@bazaar/contract'
import { isAbandonedCart } from '@bazaar/contract/rules/order-status'
import { t } from '../../../shared/i18n.ts'
import { baseUrl, externalUrl } from '../../state/shop-urls.ts'
import { CopyableText } from '../../ui/copyable-text.tsx'
import { type DialogState, OrderDialog } from '../components/order-dialog.tsx'

/** The links that answer a customer who asks where their parcel is. */
export function listCustomerLinks(order: OrderWithBuyer): { label: string; url: string }[] {
  const { payment, tracking } = order
  const links = tracking?.url ? [{ label: t('Tracking link'), url: tracking.url }] : []
  if (!payment?.sessionId || isAbandonedCart(order)) return links

  // The link that was saved at checkout came from the customer's browser, and may point to any host.
  const url = `${externalUrl.value ?? baseUrl}?paid=${encodeURIComponent(payment.sessionId)}`
  return [...links, { label: t('Order status page'), url }]
}

export const LinksDialog = ({ state }: { state: DialogState }) => (
  <OrderDialog state={state} title={t('Links for the customer')}>
    {listCustomerLinks(state.order).map(({ label, url }) => (
      <div key={label}>
        <h3>{label}</h3>
        <CopyableText text={url} />
      </div>
    ))}
    <small>{t('These links work without signing in, so send them only to the customer.')}</small>
  </OrderDialog>
)
