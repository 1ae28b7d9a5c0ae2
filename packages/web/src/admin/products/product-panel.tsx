import type { Product, ProductChange } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { ApiRequestError, apiGet, type PaginatedResponse, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { formatCurrency, formatDateTime, formatInteger, formatSignedInteger } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { buildHref, closePanel } from '../router.ts'
import { getCommittedUnits, products } from '../shop-state.ts'
import { Button } from '../ui/button.tsx'
import { TextField } from '../ui/fields.tsx'
import { Form, type GetFormField } from '../ui/form.tsx'
import { DetailPanel, openAndFocusPanel } from '../ui/split-view.tsx'
import { InlineEditField, SaveStatus } from './inline-edit.tsx'
import { parsePriceInput, parseQuantityInput, requireValidNumber } from './number-input.ts'
import { getProductPath, getStockCorrections, saveStockCount } from './product-api.ts'
import { StoreListingEditor } from './store-listing.tsx'
import { SummaryTable } from './tables.tsx'

export function ProductPanel({ product }: { product: Product }) {
  const { name, title = name, quantity } = product

  const adjustStock = async (getField: GetFormField) => {
    const units = requireValidNumber(parseQuantityInput(getField('units')))
    const reason = getField('reason')

    const values = { units: formatInteger(Math.abs(units)), product: title }
    const description = units < 0 ? t('{units} {product} removed', values) : t('{units} {product} added', values)
    await sendMutation(description, 'POST', `${getProductPath(name)}/stock`, {
      quantity: units,
      ...(reason !== '' && { reason }),
    })
  }

  const stockValues = { free: formatInteger(quantity), held: formatInteger(getCommittedUnits(product)) }

  const deactivate = async () => {
    await sendMutation(t('{product} taken off sale', { product: title }), 'DELETE', getProductPath(name))
    closePanel()
  }

  return (
    <DetailPanel title={title}>
      <section>
        {' '}
        <small>
          {name !== title && `${name}. `}
          {t('{free} to sell, {held} ordered and still here.', stockValues)}
        </small>
        <div class="fields">
          <InlineEditField product={product} field="title" />
          <InlineEditField product={product} field="perCustomer" />
        </div>
        <p>
          <SaveStatus name={name} fields={['title', 'perCustomer']} />
        </p>
      </section>
      <Form class="fields cut" draftKey={`stock ${name}`} onSubmit={adjustStock} shouldKeepValues={false}>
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
      <Form class="cut" onSubmit={deactivate}>
        <Button type="submit" label={t('Take off sale')} />
      </Form>
    </DetailPanel>
  )
}

export function NewProductPanel() {
  const create = async (getField: GetFormField) => {
    const title = getField('title')
    const name = getField('name') || title
    if (products.peek().has(name)) throw new ApiRequestError('INVALID', t('{name} is on sale already', { name }))

    const fields = {
      price: requireValidNumber(parsePriceInput(getField('price'))),
      quantity: requireValidNumber(parseQuantityInput(getField('quantity'))),
      ...(title !== name && { title }),
    }

    const stockCorrections = await getStockCorrections([{ name, quantity: fields.quantity }])
    await sendMutation(t('{product} put on sale', { product: title }), 'PUT', getProductPath(name), fields)
    await requestConcurrently(stockCorrections, saveStockCount)
    openAndFocusPanel(name)
  }

  return (
    <DetailPanel title={t('New product')}>
      <Form class="fields" draftKey="new product" onSubmit={create}>
        <TextField label={t('Title')} class="all" name="title" required maxLength={255} />
        <TextField label={t('SKU, if it has one')} class="all" name="name" maxLength={255} />
        <PriceField />
        <TextField label={t('Units')} name="quantity" inputMode="numeric" defaultValue="0" required />
        <Button type="submit" variant="primary" label={t('Put on sale')} />
      </Form>
    </DetailPanel>
  )
}

/** A price input whose label shows how the typed text will be understood. */
function PriceField() {
  const [input, setInput] = useState('')
  const price = parsePriceInput(input)
  const label = [
    t('Price'),
    ' ',
    input.trim() !== '' && <span role="status">{typeof price === 'number' ? formatCurrency(price) : price}</span>,
  ]

  return (
    <TextField
      label={label}
      name="price"
      inputMode="decimal"
      placeholder={formatCurrency(12.5)}
      onValueChange={setInput}
      required
    />
  )
}

function ProductHistory({ path, quantity }: { path: string; quantity: number }) {
  const [page, setPage] = useState<PaginatedResponse<ProductChange> | null>(null)
  useEffect(() => void apiGet<PaginatedResponse<ProductChange>>(path).then(setPage), [path, quantity])

  const loadOlder = async () => {
    const older = await apiGet<PaginatedResponse<ProductChange>>(`${path}?before=${page?.next}`)
    setPage({ data: [...(page?.data ?? []), ...older.data], next: older.next })
  }

  if (page === null) return null

  return (
    <section class="cut">
      <h2>{t('Why there are {units}', { units: formatInteger(quantity) })}</h2>
      <SummaryTable
        class="why"
        headers={[t('Time'), t('What'), t('Who'), t('Units'), t('Available')]}
        rows={page.data.map(entry => [
          formatDateTime(entry.at),
          describeProductChange(entry),
          entry.by,
          entry.change === 0 ? '' : formatSignedInteger(entry.change),
          formatInteger(entry.quantity),
        ])}
      />
      {page.next !== null && <Button variant="link" onClick={loadOlder} label={t('Show older changes')} />}
    </section>
  )
}

const changeLabels: Readonly<Record<ProductChange['what'], string>> = {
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

function describeProductChange({ what: kind, reason, order, price }: ProductChange) {
  const label = changeLabels[kind]
  if (order !== undefined) {
    return [`${label}, `, <a href={buildHref('orders', order)}>{t('order {order}', { order })}</a>]
  }
  if (reason !== undefined) return `“${reason}”`

  return price === undefined ? label : `${label}: ${formatCurrency(price)}`
}
