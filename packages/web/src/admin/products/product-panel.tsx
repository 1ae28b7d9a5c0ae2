import type { Product, ProductChange } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { ApiRequestError, apiGet, forEachConcurrently, type PaginatedResponse } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { Button, SummaryTable, TextField } from '../../shared/ui/components.tsx'
import { formatCurrency, formatDateTime, formatInteger, formatSignedInteger } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { buildHref, closePanel } from '../router.ts'
import { getCommittedUnits, products } from '../shop-state.ts'
import { Form, type GetFormField } from '../ui/form.tsx'
import { DetailPanel, openAndFocusPanel } from '../ui/split-view.tsx'
import {
  getProductPath,
  getStockCorrections,
  InlineEditField,
  parsePriceInput,
  parseQuantityInput,
  requireValidNumber,
  SaveStatus,
  saveStockCount,
} from './inline-edit.tsx'
import { StoreListingEditor } from './store-listing.tsx'

export function ProductPanel({ product }: { product: Product }) {
  const { name, title = name, quantity } = product

  const change = async (field: GetFormField) => {
    const [units, reason] = [requireValidNumber(parseQuantityInput(field('units'))), field('reason')]
    const given = { units: formatInteger(Math.abs(units)), product: title }
    const what = units < 0 ? t('{units} {product} removed', given) : t('{units} {product} added', given)
    await sendMutation(what, 'POST', `${getProductPath(name)}/stock`, {
      quantity: units,
      ...(reason !== '' && { reason }),
    })
  }

  const units = { free: formatInteger(quantity), held: formatInteger(getCommittedUnits(product)) }

  const withdraw = async () => {
    await sendMutation(t('{product} taken off sale', { product: title }), 'DELETE', getProductPath(name))
    closePanel()
  }

  return (
    <DetailPanel title={title}>
      <small>
        {name !== title && `${name}. `}
        {t('{free} to sell, {held} ordered and still here.', units)}
      </small>
      <div class="fields">
        <InlineEditField product={product} field="title" />
        <InlineEditField product={product} field="perCustomer" />
      </div>
      <p>
        <SaveStatus name={name} fields={['title', 'perCustomer']} />
      </p>
      <Form class="fields cut" draftKey={`stock ${name}`} onSubmit={change} shouldKeepValues={false}>
        <TextField
          label={t('Units that came or went')}
          name="units"
          inputMode="text"
          placeholder={t('40 or −3')}
          required
        />
        <TextField label={t('Reason')} name="reason" maxLength={200} placeholder={t('damaged')} />
        <Button type="submit" label={t('Change')} />
      </Form>
      <StoreListingEditor product={product} />
      <ProductHistory path={`${getProductPath(name)}/history`} quantity={quantity} />
      <Form class="cut" onSubmit={withdraw}>
        <Button type="submit" label={t('Take off sale')} />
      </Form>
    </DetailPanel>
  )
}

export function NewProductPanel() {
  const create = async (field: GetFormField) => {
    const [name, title] = [field('name') || field('title'), field('title')]
    if (products.peek().has(name)) throw new ApiRequestError('INVALID', t('{name} is on sale already', { name }))

    const wanted = {
      price: requireValidNumber(parsePriceInput(field('price'))),
      quantity: requireValidNumber(parseQuantityInput(field('quantity'))),
      ...(title !== name && { title }),
    }
    const counts = await getStockCorrections([{ name, quantity: wanted.quantity }])
    await sendMutation(t('{product} put on sale', { product: title }), 'PUT', getProductPath(name), wanted)
    await forEachConcurrently(counts, saveStockCount)
    openAndFocusPanel(name)
  }

  return (
    <DetailPanel title={t('New product')}>
      <Form class="fields" draftKey="new product" onSubmit={create}>
        <TextField label={t('Title')} class="all" name="title" required maxLength={255} />
        <TextField label={t('SKU, if it has one')} class="all" name="name" maxLength={255} />
        <Price />
        <TextField label={t('Units')} name="quantity" inputMode="numeric" defaultValue="0" required />
        <Button type="submit" class="main" label={t('Put on sale')} />
      </Form>
    </DetailPanel>
  )
}

function Price() {
  const [typed, setTyped] = useState('')
  const price = parsePriceInput(typed)
  const label = [
    t('Price'),
    ' ',
    typed.trim() !== '' && <span role="status">{typeof price === 'number' ? formatCurrency(price) : price}</span>,
  ]

  return (
    <TextField
      label={label}
      name="price"
      inputMode="decimal"
      placeholder={formatCurrency(12.5)}
      onValueChange={setTyped}
      required
    />
  )
}

function ProductHistory({ path, quantity }: { path: string; quantity: number }) {
  const [page, setPage] = useState<PaginatedResponse<ProductChange> | null>(null)
  useEffect(() => void apiGet<PaginatedResponse<ProductChange>>(path).then(setPage), [path, quantity])

  const readOlder = async () => {
    const older = await apiGet<PaginatedResponse<ProductChange>>(`${path}?before=${page?.next}`)
    setPage({ data: [...(page?.data ?? []), ...older.data], next: older.next })
  }

  if (page === null) return null
  return (
    <section class="cut">
      <h2>{t('Why there are {units}', { units: formatInteger(quantity) })}</h2>
      <SummaryTable
        class="why"
        headers={[t('Time'), t('What'), t('Who'), t('Units'), t('To sell')]}
        rows={page.data.map(moment => [
          formatDateTime(moment.at),
          wordsFor(moment),
          moment.by,
          moment.change === 0 ? '' : formatSignedInteger(moment.change),
          formatInteger(moment.quantity),
        ])}
      />
      {page.next !== null && <Button class="bare" onClick={readOlder} label={t('Show older changes')} />}
    </section>
  )
}

const happened: Readonly<Record<ProductChange['what'], string>> = {
  stocked: t('Stocked'),
  counted: t('Counted'),
  held: t('Held'),
  expired: t('Not paid in time'),
  sold: t('Sold'),
  cancelled: t('Cancelled'),
  returned: t('Came back'),
  price: t('Price'),
  'off sale': t('Taken off sale'),
  'on sale': t('Put on sale'),
}

function wordsFor({ what, reason, order, price }: ProductChange) {
  const words = happened[what]
  if (order !== undefined) {
    return [`${words}, `, <a href={buildHref('orders', order)}>{t('order {order}', { order })}</a>]
  }
  if (reason !== undefined) return `“${reason}”`

  return price === undefined ? words : `${words}: ${formatCurrency(price)}`
}
