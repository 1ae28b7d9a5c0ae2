import type { OrderWithBuyer } from '@bazaar/contract'
import { maxNoteLength } from '@bazaar/contract/api/limits'
import { getSaleTime, isAbandonedCart, isPickup } from '@bazaar/contract/rules/order-status'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ApiRequestError, catchApiError, requestWithRetry } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { limitLength } from '../../shared/ui/length-limit.ts'
import { formatLongDate, formatTimeOfDay, toShopDate } from '../state/format.ts'
import { Button } from '../ui/button.tsx'
import { getErrorMessages } from '../ui/error-messages.ts'
import { Field } from '../ui/fields.tsx'
import { showToast } from '../ui/toast-state.ts'
import { BuyerAddress } from './components/address.tsx'
import { ActionError, openDialog } from './components/order-dialog.tsx'
import { describeUnknownCustomer } from './components/order-labels.tsx'
import { loadOrder } from './model/order-cache.ts'
import {
  getCustomerNumber,
  getOrderedTitle,
  isAdminOrder,
  isLoadTestOrder,
  isOnlineOrder,
  parsePackerName,
  paymentMethodLabels,
} from './model/order-helpers.ts'
import { storeDataFields } from './model/order-timeline.ts'
import { formatOrderTime } from './model/order-times.ts'

/** How long after the last keystroke a note is saved. */
const noteSaveDelayMs = 1000

export const buildMailtoHref = (email: string): string => `mailto:${encodeURIComponent(email).replace('%40', '@')}`

export const CustomerSection = ({ order }: { order: OrderWithBuyer }) => (
  <section class="stack">
    <CustomerDetails order={order} />
    {order.data?.note && (
      <div>
        <h3>{t('Order note')}</h3>
        <p class="user-text">{order.data.note}</p>
      </div>
    )}
    {!order.isErased && <StaffNote order={order} />}
    <AdditionalDetails order={order} />
  </section>
)

function CustomerDetails({ order }: { order: OrderWithBuyer }) {
  const { buyer, payerName, isErased } = order
  const nonPickupHeading = buyer?.address ? t('Ship to') : t('Customer')
  const isEditable = !isErased && !isAbandonedCart(order)

  return (
    <div>
      <div class="row between">
        <h3>{isPickup(order) ? t('Pickup customer') : nonPickupHeading}</h3>
        {isEditable && (
          <Button
            variant="link"
            aria-label={t('Edit customer details')}
            onClick={() => openDialog(order, 'address')}
            label={t('Edit')}
          />
        )}
      </div>
      {buyer ? <BuyerAddress buyer={buyer} /> : <p class="quiet">{describeUnknownCustomer(order)}</p>}
      {payerName && (
        <p class="quiet">
          {t('Paid by')}: <bdi>{payerName}</bdi>
        </p>
      )}
      {buyer?.email && (
        <a class="quiet" href={buildMailtoHref(buyer.email)}>
          {buyer.email}
        </a>
      )}
      {buyer?.phone && <p class="quiet">{buyer.phone}</p>}
    </div>
  )
}

/** Saves as the user types. It doesn't overwrite what someone else wrote meanwhile without saying so. */
function StaffNote({ order }: { order: OrderWithBuyer }) {
  const { number, note = '' } = order
  const [draft, setDraft] = useState<string | null>(null)
  const [isSaved, setSaved] = useState(false)
  const [error, setError] = useState<ApiRequestError | null>(null)
  const edit = useRef({
    unsavedText: null as string | null,
    baseText: note,
    /** The other person's note, as the warning quotes it. */
    conflictingText: null as string | null,
    saving: Promise.resolve(),
  }).current

  const saveNow = async () => {
    const text = edit.unsavedText
    if (text === null) return

    const { note: latestText = '' } = await loadOrder(number)
    const hasConflict = latestText !== edit.baseText && latestText !== text
    edit.conflictingText = hasConflict ? latestText : null
    if (hasConflict) {
      const message = t('Someone else changed this note to “{text}”. Yours isn’t saved.', { text: latestText })
      throw new ApiRequestError('NOTE_CHANGED', message)
    }

    await requestWithRetry('PUT', `/orders/${number}/note`, { body: { text } })
    edit.baseText = (await loadOrder(number)).note ?? ''
    if (edit.unsavedText === text) edit.unsavedText = null
    setSaved(edit.unsavedText === null)
  }

  const save = (onError: (error: ApiRequestError | null) => void = setError) => {
    edit.saving = edit.saving.then(async () => onError(await catchApiError(saveNow)))
  }

  useEffect(() => {
    if (draft === null) return

    const timer = setTimeout(save, noteSaveDelayMs)
    return () => clearTimeout(timer)
  }, [draft])

  // The panel may close before the note is saved.
  useEffect(() => () => save(failure => failure && showToast(getErrorMessages(failure).join(' '))), [])

  const type = (text: string) => {
    if (draft === null) edit.baseText = note
    edit.unsavedText = text
    setDraft(text)
    setSaved(false)
  }

  const overwrite = () => {
    edit.baseText = edit.conflictingText ?? edit.baseText
    save()
  }

  return (
    <>
      <Field label={<b>{t('Staff note')}</b>}>
        <textarea
          rows={1}
          {...limitLength(maxNoteLength)}
          placeholder={t('Customers can’t see this')}
          value={draft ?? note}
          onInput={event => type(event.currentTarget.value)}
          onBlur={() => save()}
        />
      </Field>
      <small class="note-status" role="status">
        {isSaved && t('Saved')}
      </small>
      <ActionError error={error} />
      {/* Each conflicting note gets a new button, so a click that began under an older warning does nothing. */}
      {error && <Button key={edit.conflictingText} onClick={overwrite} label={t('Save my note')} />}
    </>
  )
}

/** What staff or an integration attached to the order. Whatever the shop keeps there for itself stays hidden. */
function AdditionalDetails({ order }: { order: OrderWithBuyer }) {
  const { reference, key, data: { note: _, ...data } = {} } = order
  const isOnline = isOnlineOrder(order)
  const isOwnKey = isOnline || isAdminOrder(order) || isLoadTestOrder(order)

  const describeField = ([name, text]: [string, string]): [string, string | undefined] => {
    if (name === 'payment' && text === 'other') return [t('Payment'), t('Bank transfer or other')]
    if (name === 'payment') return [t('Payment'), paymentMethodLabels.get(text) ?? text]
    if (name === 'soldAt' && getSaleTime(order) !== undefined)
      return [t('Sold at'), `${formatLongDate(toShopDate(text))}, ${formatTimeOfDay(text)}`]
    if (name === 'pickedUpAt') return [t('Picked up'), formatOrderTime(Date.parse(text))]
    if (name === 'packer') return [t('Packed by'), parsePackerName(data)]
    if (name === 'missing')
      return [
        t('Missing'),
        text
          .split('\n')
          .map(sku => getOrderedTitle(order, sku))
          .join(', '),
      ]
    return [name === 'refund' ? t('Refund reason') : name, text]
  }

  const fields = Object.entries(data).filter(([name]) => !(isOnline && storeDataFields.includes(name)))
  const rows = [
    [isOnline ? t('Original order number') : t('Reference'), reference],
    [t('Customer number'), getCustomerNumber(order)],
    [t('Idempotency key'), isOwnKey ? undefined : key],
    ...fields.map(describeField),
  ].filter(([, text]) => text)
  if (rows.length === 0) return null

  return (
    <div>
      {rows.map(([label, text], index) => (
        <small key={index} class="user-text">
          <bdi>{label}</bdi>: <bdi>{text}</bdi>
        </small>
      ))}
    </div>
  )
}
