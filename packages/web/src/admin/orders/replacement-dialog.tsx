import type { OrderDetails, OrderLine } from '@bazaar/contract'
import { createReplacementKey, getReplacedOrderNumber } from '@bazaar/contract/api/replacements'
import { useState } from 'preact/hooks'
import { generateRandomId, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { QuantityStepper } from '../../shared/ui/components.tsx'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { fetchListingBySku } from '../state/listing-state.ts'
import { finishedListeners, isNoticePending, type OutboxRequest, outboxNotices } from '../state/outbox.ts'
import { areProductsLoaded, products } from '../state/product-state.ts'
import { route } from '../state/router.ts'
import { showToast } from '../ui/toast-state.ts'
import { BuyerAddress } from './address.tsx'
import { cachedOrders, cacheOrders } from './order-cache.ts'
import { ActionError, closeDialog, type DialogState, OrderDialog } from './order-dialog.tsx'
import { getLineTitle } from './order-helpers.ts'
import { describeLine, ItemRow } from './order-items.tsx'
import { loadSkusWithoutShipping, needsShipping } from './parcel-contents.ts'
import { getOutstandingRefund } from './refund-plan.ts'
import { ReplacementList, useReplacements } from './replacement-links.tsx'
import {
  canReplace,
  countAvailableUnits,
  getFirstOrderNumber,
  notReplaceableMessage,
  type ReplacementLine,
  sendReplacement,
} from './replacements.ts'
import { EarlierRefunds } from './stripe-check.tsx'

type Variant = { name: string; label: string }

export function ReplacementDialog({ state }: { state: DialogState }) {
  const { order } = state
  const original = getFirstOrderNumber(order)
  const [key] = useState(() => createReplacementKey(original, generateRandomId()))
  const [choicesBySku, setChoices] = useState<ReadonlyMap<string, ReplacementLine>>(new Map())
  const { data: variantsBySku, error } = useAsyncData(() => fetchVariants(order), [])
  const earlier = useReplacements(order)
  const title = t('Send a replacement')

  if (!canReplace(order)) {
    return (
      <OrderDialog state={state} title={title}>
        {state.error === null && <p>{notReplaceableMessage}</p>}
      </OrderDialog>
    )
  }

  if (variantsBySku === null || earlier.isLoading || !areProductsLoaded.value) {
    return (
      <OrderDialog state={state} title={title}>
        {error ? <ActionError error={error} /> : <p class="quiet">{t('Loading the order…')}</p>}
      </OrderDialog>
    )
  }

  // After a reload, the outbox may still be sending the replacement of an earlier dialog, which had another key.
  const isSending = outboxNotices.value.some(notice => isNoticePending(notice) && isReplacing(notice.request, order))
  const chosen = [...choicesBySku.values()].filter(({ quantity }) => quantity > 0)
  const action = {
    label: t('Create replacement'),
    isDisabled: chosen.length === 0 || isSending,
    run: () => sendReplacement(order.number, chosen, key),
  }

  return (
    <OrderDialog state={state} title={title} action={action}>
      <ReplacementList {...earlier} />
      <EarlierRefunds order={order} />
      {getOutstandingRefund(order) > 0 && (
        <p>{t('A refund is still due. If this replacement takes its place, mark the order as settled afterward.')}</p>
      )}
      <ul class="items">
        {order.lines
          .filter(({ name }) => needsShipping(name))
          .map(line => (
            <ItemChoice
              key={line.name}
              line={line}
              variants={variantsBySku.get(line.name) ?? []}
              choice={choicesBySku.get(line.name) ?? { name: line.name, quantity: 0 }}
              otherChoices={chosen.filter(choice => choice !== choicesBySku.get(line.name))}
              onChange={choice => setChoices(new Map(choicesBySku).set(line.name, choice))}
            />
          ))}
      </ul>
      <div>
        <h3>{t('Ship to')}</h3>
        {order.buyer && <BuyerAddress buyer={order.buyer} />}
      </div>
      <p class="quiet">
        {t('This creates an order at no charge, and takes its items from stock. Order #{number} doesn’t change.', {
          number: original,
        })}
      </p>
    </OrderDialog>
  )
}

interface ItemChoiceProps {
  line: OrderLine
  variants: readonly Variant[]
  choice: ReplacementLine
  otherChoices: readonly ReplacementLine[]
  onChange: (choice: ReplacementLine) => void
}

function ItemChoice({ line, variants, choice, otherChoices, onChange }: ItemChoiceProps) {
  const product = getLineTitle(line)
  const getMax = (name: string) => Math.min(line.quantity, countAvailableUnits(name, otherChoices))
  const choose = (name: string, units: number) =>
    onChange({ name, quantity: Math.min(Math.max(0, units), getMax(name)) })
  const addObstacle = (text: string, name: string) => [text, describeObstacle(name)].filter(Boolean).join(' · ')

  return (
    <>
      <ItemRow line={line} detail={addObstacle(describeLine(line, 0), line.name)}>
        <QuantityStepper
          class="stepper"
          productTitle={product}
          quantity={choice.quantity}
          max={getMax(choice.name)}
          onChange={quantity => choose(choice.name, quantity)}
        />
      </ItemRow>
      {variants.length > 1 && (
        <li class="field replacement-variant">
          <select
            aria-label={t('Variant to send for {product}', { product })}
            value={choice.name}
            onChange={event => choose(event.currentTarget.value, choice.quantity || 1)}
          >
            {variants.map(({ name, label }) => (
              <option key={name} value={name} disabled={describeObstacle(name) !== null}>
                {addObstacle(label, name)}
              </option>
            ))}
          </select>
        </li>
      )}
    </>
  )
}

function describeObstacle(name: string): string | null {
  const product = products.value.get(name)
  if (product === undefined) return t('Archived')
  return product.quantity > 0 ? null : t('Sold out')
}

/** The variants of each ordered SKU's product. */
async function fetchVariants({ lines }: OrderDetails): Promise<Map<string, Variant[]>> {
  const variantsBySku = new Map<string, Variant[]>()
  await loadSkusWithoutShipping()

  await requestConcurrently(lines, async line => {
    const listing = await fetchListingBySku(line.name)
    const variants = listing?.variants.map(({ name, values }) => ({ name, label: values.join(' / ') })) ?? []

    // Staff without the Products permission don't get a listing's archived variants.
    if (!variants.some(({ name }) => name === line.name))
      variants.unshift({ name: line.name, label: getLineTitle(line) })
    variantsBySku.set(line.name, variants)
  })

  return variantsBySku
}

const isReplacing = ({ path, key }: OutboxRequest, order: OrderDetails): boolean =>
  path === '/orders' && getReplacedOrderNumber(key) === getFirstOrderNumber(order)

// After a reload, the outbox resends the request, and no dialog awaits it. So this listener closes the dialog.
finishedListeners.push((request, response) => {
  const replacement = (response as { data?: OrderDetails } | null)?.data
  if (!replacement?.number || !isReplacing(request, replacement)) return

  cacheOrders([replacement])
  showToast(t('Replacement #{number} is waiting in Ship.', { number: replacement.number }))

  // Right after a reload, the open order may not have loaded yet.
  const openNumber = Number(route.peek().itemId)
  const openOrder = cachedOrders.peek().get(openNumber)
  if (openOrder === undefined || isReplacing(request, openOrder)) closeDialog(openNumber, 'replace')
})
