import type { Address, Buyer, BuyerChange, OrderWithBuyer } from '@bazaar/contract'
import { maxOrdersPerPage } from '@bazaar/contract/api/limits'
import { hasItemsToShip, isAwaitingPickup, isPickup } from '@bazaar/contract/rules/order-status'
import { useEffect, useState } from 'preact/hooks'
import { requestWithRetry } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { buildHref } from '../../state/router.ts'
import { getCountryName, listCountries } from '../../ui/addresses.ts'
import { Field, TextField } from '../../ui/fields.tsx'
import { Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { type DialogState, OrderDialog } from '../components/order-dialog.tsx'
import { useReplacements } from '../components/replacement-links.tsx'
import { getCachedOriginal, loadOrder } from '../model/order-cache.ts'
import { fetchOrderPage, newestCursor } from '../model/order-query.ts'
import { listProblems } from '../model/order-status.ts'

/** The server's limit for a name, an email address, or a line of an address. */
const maxFieldLength = 320

const addressFields = ['line1', 'line2', 'postal_code', 'city', 'state', 'country'] as const

type FieldName = Exclude<keyof Buyer, 'address'> | keyof Address

/** Only the edited fields are sent, so that two people can correct different ones at the same time. */
type Edits = Partial<Record<FieldName, string>>

/** With `resends`, saving also retries the order's failed emails. */
export function CustomerDialog({ state, resends = false }: { state: DialogState; resends?: boolean }) {
  const { order } = state
  const { buyer } = order
  const [edits, setEdits] = useState<Edits>({})
  const title = t('Edit customer details')

  if (order.isErased) {
    return (
      <OrderDialog state={state} title={title}>
        <p>{t('This order’s personal data was erased, and can’t be entered again.')}</p>
      </OrderDialog>
    )
  }

  const saved = { name: buyer?.name, email: buyer?.email, phone: buyer?.phone, ...buyer?.address }
  const getValue = (name: FieldName) => edits[name] ?? saved[name] ?? ''
  const setValue = (name: FieldName, value: string) => setEdits(previous => ({ ...previous, [name]: value }))
  const bind = (name: FieldName) => ({
    value: getValue(name),
    maxLength: maxFieldLength,
    onValueChange: (value: string) => setValue(name, value),
  })

  const action = { label: resends ? t('Save and resend') : t('Save'), run: () => saveCustomer(order, edits, resends) }
  const hasAddress = Boolean(buyer?.address) || (order.packed !== undefined && !isPickup(order))
  const country = getValue('country')

  return (
    <OrderDialog state={state} title={title} action={action}>
      <SharedCustomerHint order={order} />
      <TextField label={t('Name')} {...bind('name')} />
      <div class="pair">
        <TextField
          label={t('Email')}
          inputMode="email"
          pattern={'\\s*[^\\s@<>,;"]+@[^\\s@<>,;"]+\\s*'}
          title={t('One email address, such as name@example.com')}
          required={resends}
          autofocus={resends}
          {...bind('email')}
        />
        <TextField label={t('Phone')} inputMode="tel" {...bind('phone')} />
      </div>
      {hasAddress && !resends && (
        <>
          {order.packed && (
            <Notice title={t('This order has already shipped')}>
              {t('A new address doesn’t redirect the parcel. Contact the carrier for that.')}
            </Notice>
          )}
          <TextField label={t('Address')} {...bind('line1')} />
          <TextField label={t('Address line 2')} {...bind('line2')} />
          <div class="pair">
            <TextField label={t('Postal code')} {...bind('postal_code')} />
            <TextField label={t('City')} {...bind('city')} />
          </div>
          <div class="pair">
            <TextField label={t('State or province')} {...bind('state')} />
            <Field label={t('Country')}>
              <select value={country} onChange={event => setValue('country', event.currentTarget.value)}>
                {[...new Set([saved.country ?? '', ...listCountries()])].map(code => (
                  <option key={code} value={code}>
                    {code === '' ? t('Choose a country') : getCountryName(code)}
                  </option>
                ))}
              </select>
            </Field>
          </div>
          <small>{t('Changing the address doesn’t change what the customer paid.')}</small>
        </>
      )}
    </OrderDialog>
  )
}

async function saveCustomer({ number }: OrderWithBuyer, edits: Edits, resends: boolean): Promise<void> {
  const entries = Object.entries(edits).map(([name, value]) => [name, value.trim()] as const)
  const isAddressField = (name: string) => addressFields.some(field => field === name)
  const addressEntries = entries.filter(([name]) => isAddressField(name))

  const body: BuyerChange = Object.fromEntries(entries.filter(([name]) => !isAddressField(name)))
  if (addressEntries.length > 0) body.address = Object.fromEntries(addressEntries)
  if (entries.length > 0) await requestWithRetry('PUT', `/orders/${number}/address`, { body })

  if (resends) {
    await requestWithRetry('POST', `/orders/${number}/emails/resend`, { body: {} })
    showToast(t('The email will be sent again.'))
  }

  await loadOrder(number)
}

export function EraseDialog({ state }: { state: DialogState }) {
  const { order } = state
  const { number } = order

  const linked = useReplacements(order).orders.filter(other => getBuyerNumber(other) === getBuyerNumber(order))
  if (order.state === 'held' || [order, ...linked].some(hasItemsToShip)) {
    return (
      <OrderDialog state={state} title={t('Finish this order first')}>
        <p>
          {t(
            'You still need these details to ship the order or its replacement. You can erase them once it’s shipped or canceled.',
          )}
        </p>
      </OrderDialog>
    )
  }

  const erase = async () => {
    await requestWithRetry('DELETE', `/orders/${number}/address`, { isRepeatable: true })
    await loadOrder(number)
    showToast(t('Personal data erased'))
  }

  return (
    <OrderDialog
      state={state}
      title={t('Erase personal data?')}
      action={{ label: t('Erase data'), isDangerous: true, run: erase }}
    >
      {isAwaitingPickup(order) && (
        <Notice title={t('This order hasn’t been picked up yet')}>
          {t('After erasing, you can’t check the customer’s name or remind them to pick it up.')}
        </Notice>
      )}
      {listProblems(order).length > 0 && (
        <Notice title={t('This order still needs your attention')}>
          {t('After erasing, you can’t contact the customer from here.')}
        </Notice>
      )}
      <p>
        {t(
          'This permanently removes the name, address, email, phone number, staff note, and messages from order #{number}. Items and amounts are kept for your records, as are the country and any tracking number.',
          { number },
        )}
      </p>
      <p class="quiet">{t('Stripe and your older backups keep their own copies.')}</p>
      <SharedCustomerHint order={order} />
      <OtherOrdersNotice order={order} />
    </OrderDialog>
  )
}

const SharedCustomerHint = ({ order: { replaces } }: { order: OrderWithBuyer }) =>
  replaces && (
    <p>{t('This also applies to order #{number}, which has the same customer details.', { number: replaces.order })}</p>
  )

/** The number of the order that stores this one's customer details. */
const getBuyerNumber = ({ number, replaces }: OrderWithBuyer): number => replaces?.order ?? number

/** A request to be forgotten covers all of a person's orders, but erasing covers only one. */
function OtherOrdersNotice({ order }: { order: OrderWithBuyer }) {
  const [sameEmailNumbers, setSameEmailNumbers] = useState<readonly number[]>([])
  const { run, error } = useAction()
  const replacements = useReplacements(order)
  const email = order.buyer?.email?.toLowerCase()

  useEffect(() => {
    if (!email) return

    void run(async () => {
      const query = { text: email, tab: 'all', period: 'any', channel: 'all', showsAbandoned: true } as const
      const { data } = await fetchOrderPage(query, newestCursor, maxOrdersPerPage)
      const others = data.filter(
        other => getBuyerNumber(other) !== getBuyerNumber(order) && other.buyer?.email?.toLowerCase() === email,
      )
      setSameEmailNumbers(others.map(({ number }) => number))
    })
  }, [email])

  if (error !== null || replacements.hasFailed)
    return <Notice isAlert title={t('Couldn’t check whether this customer has other orders')} />

  // A replacement that lacks `replaces` has its own copy of the details, maybe with another email address.
  const linked = [getCachedOriginal(order), ...replacements.orders].flatMap(other =>
    other?.buyer && getBuyerNumber(other) !== getBuyerNumber(order) ? other.number : [],
  )
  const numbers = [...new Set([...sameEmailNumbers, ...linked])]
  if (numbers.length === 0) return null

  return (
    <Notice title={t('This customer has other orders')}>
      {t('Their data stays in these orders until you erase it there too:')}
      {numbers.map(number => [' ', <a key={number} href={buildHref('orders', number)}>{`#${number}`}</a>])}
    </Notice>
  )
}
