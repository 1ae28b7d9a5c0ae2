import type { Alert } from '@bazaar/contract'
import { requestWithRetry } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { refreshAlerts } from '../state/alerts.ts'
import { buildHref, replaceRoute } from '../state/router.ts'
import { baseUrl, externalUrl } from '../state/shop-urls.ts'
import { storeInfo } from '../state/store-info.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { ShopOption } from '../ui/shop-option.tsx'
import { showToast } from '../ui/toast-state.ts'
import { describeAlert } from './alert-wording.ts'

const close = () => replaceRoute(buildHref('home'))

/** Explains how to fix a problem that has no screen in the admin. */
export function AlertHelp({ alert }: { alert: Alert }) {
  const { title, text } = describeAlert(alert, undefined)

  return (
    <Dialog title={title} onClose={close}>
      {text && <p>{text}</p>}
      {alert.kind === 'open-ordering' && <OpenOrderingHelp />}
      {alert.kind === 'webhook-stuck' && <WebhookHelp alert={alert} />}
      {alert.cause === 'host-rewritten' && <PublicUrlHelp />}
      {alert.cause === 'shared-address' && <TrustProxyHelp />}
      {alert.kind === 'disk-low' && <DiskHelp />}
      {alert.kind === 'payment-mismatch' && <LostPaymentHelp alert={alert} />}
      {alert.kind === 'orders-lost' && <LostOrdersHelp alert={alert} />}
    </Dialog>
  )
}

const OpenOrderingHelp = () => (
  <>
    <p>{t('To accept orders only from your staff and integrations, set this option:')}</p>
    <ShopOption text="--orders token" />
    <p>{t('Opening an online store also closes ordering. Customers then have to pay through Stripe.')}</p>
    <DialogActions onCancel={close}>
      <ButtonLink variant="primary" href={buildHref('home', 'setup')} label={t('Open an online store')} />
    </DialogActions>
  </>
)

function PublicUrlHelp() {
  // The URL comes from this browser, never from a customer's request.
  const url = externalUrl.value === baseUrl ? baseUrl.replace(/\/$/, '') : 'https://shop.example'

  return (
    <>
      <p>{t('Set this option to the URL that your customers use:')}</p>
      <ShopOption text={`--public-url ${url}`} />
      <DialogActions onCancel={close} />
    </>
  )
}

const TrustProxyHelp = () => (
  <>
    <p>{t('Have your proxy pass on each customer’s IP address. Caddy already does. In nginx, add this line:')}</p>
    <code class="command">proxy_set_header X-Forwarded-For $remote_addr;</code>
    <p>{t('Then set this option to your proxy’s IP address. For a proxy on the same server:')}</p>
    <ShopOption text="--trust-proxy 127.0.0.1" />
    <DialogActions onCancel={close} />
  </>
)

const WebhookHelp = ({ alert }: { alert: Alert }) => (
  <>
    <p>
      {alert.cause === 'stopped'
        ? t('Fix the receiver, then resume the webhook on the server. It catches up on everything it missed.')
        : t('Fix the receiver. The shop keeps retrying, and then sends everything it missed.')}
    </p>
    <p>{t('This command shows the error, and how to resume or remove the webhook:')}</p>
    <code class="command">bazaar hooks</code>
    <DialogActions onCancel={close} />
  </>
)

const DiskHelp = () => (
  <>
    <p>{t('On the server, delete files that aren’t the shop’s, such as old backups, or enlarge the disk.')}</p>
    <p>{t('Don’t delete anything in the shop’s data directory. You don’t need to restart the shop afterward.')}</p>
    <DialogActions onCancel={close} />
  </>
)

function LostOrdersHelp({ alert }: { alert: Alert }) {
  const { run, error, isBusy } = useAction()

  const clear = async () => {
    await requestWithRetry('DELETE', '/alerts/orders-lost')
    await refreshAlerts()
    close()
  }

  return (
    <>
      {alert.cause === 'numbers-reused' && (
        <>
          <p>{t('Some of these numbers now belong to other orders. This command names them:')}</p>
          <code class="command">bazaar status</code>
        </>
      )}
      <p>{t('The lost orders are saved only here. Make a copy now, before the server is replaced:')}</p>
      <code class="command">{alert.subject}</code>
      <p>{t('Then enter the orders again, or contact the customers.')}</p>
      <ErrorAlert error={error} />
      <DialogActions onCancel={close}>
        <Button variant="primary" disabled={isBusy} onClick={() => run(clear)} label={t('Clear alert')} />
      </DialogActions>
    </>
  )
}

function LostPaymentHelp({ alert }: { alert: Alert }) {
  const { run, error, isBusy } = useAction()
  const mode = storeInfo.value?.isTest ? 'test/' : ''
  const stripeUrl = `https://dashboard.stripe.com/${mode}payments/${encodeURIComponent(alert.subject ?? '')}`

  const checkAgain = async () => {
    await requestWithRetry('POST', '/store/reconcile', { isRepeatable: true })
    await refreshAlerts()
    showToast(t('Payments compared with Stripe'))
  }

  return (
    <>
      <p>{t('Stripe received this payment, but its order was lost, most likely when you restored a backup.')}</p>
      <p>{t('Restock its products and check again to rebuild the order, or refund the payment in Stripe.')}</p>
      <ErrorAlert error={error} />
      <DialogActions onCancel={close}>
        <ButtonLink href={stripeUrl} isExternal label={t('View in Stripe')} />
        <Button variant="primary" disabled={isBusy} onClick={() => run(checkAgain)} label={t('Check again')} />
      </DialogActions>
    </>
  )
}
