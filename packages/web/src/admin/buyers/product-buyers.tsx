import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { MessageDialog } from '../orders/message-composer.tsx'
import { ActionError } from '../orders/order-dialog.tsx'
import type { ProductGroup } from '../products/store-order.ts'
import { buildHref, navigate, route } from '../state/router.ts'
import { userCan } from '../state/shop-info.ts'
import { Button } from '../ui/button.tsx'
import { Checkbox } from '../ui/form.tsx'
import { EmptyState, Notice, PageHeader } from '../ui/layout.tsx'
import { toggleInSet } from '../ui/selection.ts'
import { BuyerRows, describeTotal } from './buyer-rows.tsx'
import { GuestList } from './guest-list.tsx'
import { groupBuyers, listVariants } from './guests.ts'
import { fetchProductOrders, listOrderNumbers, type ProductOrder } from './product-orders.ts'
import { ProductRefundDialog } from './product-refund-dialog.tsx'

/** What a dialog acts on stays as it was when the dialog opened. */
type OpenDialog = { name: 'email' | 'refund'; skus: readonly string[]; rows: readonly ProductOrder[] }

export function ProductBuyers({ product, href }: { product: ProductGroup; href: string }) {
  const [skippedSkus, setSkippedSkus] = useState<ReadonlySet<string>>(new Set())
  const [choices, setChoices] = useState<ReadonlyMap<number, boolean>>(new Map())
  const [dialog, setDialog] = useState<OpenDialog | null>(null)

  const allVariants = listVariants(product)
  const variants = allVariants.filter(({ name }) => !skippedSkus.has(name))
  const skus = variants.map(({ name }) => name)
  const { rows, error, reload } = useProductOrders(skus)

  if (route.value.action === 'print') return <GuestList title={product.title} variants={variants} backHref={href} />

  const { guests, inCheckout, former } = groupBuyers(rows ?? [], variants)
  const isSelected = ({ order, plan }: ProductOrder) => choices.get(order.number) ?? plan.status !== 'done'
  const selected = rows?.filter(isSelected) ?? []
  const openDialog = (name: OpenDialog['name']) => () => setDialog({ name, skus, rows: selected })

  const renderCheckbox = (group: readonly ProductOrder[], label: string) => {
    const isChecked = group.every(isSelected)
    const toggle = () => setChoices(new Map([...choices, ...group.map(row => [row.order.number, !isChecked] as const)]))
    return <input type="checkbox" aria-label={label} checked={isChecked} onChange={toggle} />
  }

  return (
    <>
      <a class="back" href={buildHref('orders')}>
        ← {t('Orders')}
      </a>
      <PageHeader
        title={t('Buyers of {product}', { product: product.title })}
        subtitle={rows === null ? error === null && t('Loading orders…') : describeTotal(guests)}
      >
        <Button disabled={guests.length === 0} onClick={() => navigate(`${href}/print`)} label={t('Print')} />
        <Button disabled={selected.length === 0} onClick={openDialog('email')} label={t('Email')} />
        <Button disabled={selected.length === 0} onClick={openDialog('refund')} label={t('Refund')} />
      </PageHeader>
      <div class="stack">
        {!userCan('stock') && (
          <Notice isNeutral>
            {t(
              'Without the Products permission, you see archived variants and those of a draft as separate products. Check each one for buyers.',
            )}
          </Notice>
        )}
        {allVariants.length > 1 && (
          <fieldset class="row wrap" aria-label={t('Variants')}>
            {allVariants.map(({ name, label }) => (
              <Checkbox
                key={name}
                label={label}
                checked={!skippedSkus.has(name)}
                onChange={() => setSkippedSkus(toggleInSet(skippedSkus, [name], !skippedSkus.has(name)))}
              />
            ))}
          </fieldset>
        )}
        <ActionError error={error} />
        {error !== null && <Button onClick={reload} label={t('Try again')} />}
        {rows?.length === 0 && <EmptyState text={t('Nobody has ordered this.')} />}
        <BuyerRows title={t('Buyers')} rows={guests} renderCheckbox={renderCheckbox} />
        <BuyerRows title={t('Still in checkout')} rows={inCheckout} renderCheckbox={renderCheckbox} />
        <BuyerRows title={t('Returned or refunded')} rows={former} renderCheckbox={renderCheckbox} />
      </div>
      {dialog?.name === 'email' && (
        <MessageDialog
          title={t('Email the buyers of {product}', { product: product.title })}
          orderNumbers={listOrderNumbers(dialog.rows)}
          onClose={() => setDialog(null)}
        />
      )}
      {dialog?.name === 'refund' && (
        <ProductRefundDialog
          product={product}
          skus={dialog.skus}
          rows={dialog.rows}
          onClose={() => {
            setDialog(null)
            reload()
          }}
        />
      )}
    </>
  )
}

/**
 * `rows` is null while it loads, so that nobody acts on the orders of other variants, or on those from before a run.
 */
function useProductOrders(skus: readonly string[]) {
  const [loadCount, setLoadCount] = useState(0)
  const key = JSON.stringify([loadCount, skus])
  const { data, error } = useAsyncData(async () => ({ key, rows: await fetchProductOrders(skus) }), [key])

  return { rows: data?.key === key ? data.rows : null, error, reload: () => setLoadCount(loadCount + 1) }
}
