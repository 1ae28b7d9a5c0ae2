import { describeClearedFields, type PlannedListing } from '@bazaar/products'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { capitalize, formatCurrency, formatInteger, formatSignedInteger } from '../state/format.ts'
import { Button } from '../ui/button.tsx'
import { Badge } from '../ui/layout.tsx'
import { ProductTitle } from '../ui/product-search.tsx'
import type { CountRow, PreviewRow, PriceChange } from './preview-rows.ts'

const initialRowCount = 10
const additionalRowCount = 200

export const PreviewTable = ({ rows }: { rows: readonly PreviewRow[] }) => (
  <ChangeTable
    label={t('Changes')}
    headings={[t('Price'), t('Stock')]}
    rows={rows}
    renderRow={row => <ChangeRow key={row.key} row={row} />}
  />
)

export const CountTable = ({ rows }: { rows: readonly CountRow[] }) => (
  <ChangeTable
    label={t('Stock')}
    headings={[t('Expected'), t('Counted'), t('Difference')]}
    rows={rows}
    renderRow={row => <CountChangeRow key={row.product.name} row={row} />}
  />
)

interface ChangeTableProps<Row> {
  label: string
  /** For the columns of numbers, which follow the product. */
  headings: readonly string[]
  rows: readonly Row[]
  renderRow: (row: Row) => ComponentChildren
}

function ChangeTable<Row>({ label, headings, rows, renderRow }: ChangeTableProps<Row>) {
  const [limit, setLimit] = useState(initialRowCount)
  const hiddenCount = Math.max(0, rows.length - limit)

  return (
    <section class="card import-changes">
      <table aria-label={label}>
        <thead>
          <tr>
            <th>{t('Product')}</th>
            {headings.map(heading => (
              <th key={heading} class="money">
                {heading}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{rows.slice(0, limit).map(renderRow)}</tbody>
      </table>
      {hiddenCount > 0 && (
        <Button
          onClick={() => setLimit(limit + additionalRowCount)}
          label={t('Show {count} more', { count: Math.min(hiddenCount, additionalRowCount) })}
        />
      )}
    </section>
  )
}

function CountChangeRow({ row: { product, seen, counted, isShort } }: { row: CountRow }) {
  return (
    <tr>
      <th scope="row">
        <ProductTitle product={product} />
        {isShort && (
          <small>
            <b>{t('Too few for open orders')}</b>
          </small>
        )}
      </th>
      <td class="money">{formatInteger(seen)}</td>
      <td class="money">{formatInteger(counted)}</td>
      <td class="money">
        <b>{formatSignedInteger(counted - seen)}</b>
      </td>
    </tr>
  )
}

function ChangeRow({ row }: { row: PreviewRow }) {
  const { title, isNew, restored, listing, prices, priceChanges, newStock } = row
  const isRestored = restored.length > 0 && restored.length === prices.length
  const lowestPrice = formatCurrency(Math.min(...prices))
  const hasOnePrice = new Set(prices).size === 1

  // One line can stand for all variants only if they had the same price, and get the same one.
  const isUniform =
    hasOnePrice &&
    priceChanges.length === prices.length &&
    new Set(priceChanges.map(({ oldPrice }) => oldPrice)).size === 1

  return (
    <>
      <tr>
        <th scope="row">
          <b>{title}</b> {isNew && <Badge tone="open">{t('New')}</Badge>}{' '}
          {isRestored && <Badge tone="open">{t('Restored')}</Badge>} {listing?.isDraft && <Badge>{t('Draft')}</Badge>}
          {restored.length > 0 && !isRestored && (
            <small>{t('Restores {variants}', { variants: restored.join(', ') })}</small>
          )}
          {listing && <ListingSummary listing={listing} />}
        </th>
        <td class="money">
          {hasOnePrice ? lowestPrice : t('From {price}', { price: lowestPrice })}
          {isUniform && <OldPrice change={priceChanges[0] as PriceChange} />}
        </td>
        <td class="money">{newStock !== null && formatInteger(newStock)}</td>
      </tr>
      {!isUniform && priceChanges.map(change => <VariantPriceRow key={change.name} change={change} />)}
    </>
  )
}

const VariantPriceRow = ({ change }: { change: PriceChange }) => (
  <tr class="import-variant">
    <th scope="row">{change.title}</th>
    <td class="money">
      {formatCurrency(change.newPrice)}
      <OldPrice change={change} />
    </td>
    <td />
  </tr>
)

const OldPrice = ({ change: { oldPrice, ratio } }: { change: PriceChange }) => (
  <small>
    <s>{formatCurrency(oldPrice)}</s> {formatSignedInteger(Math.round(ratio * 100))}%
  </small>
)

function ListingSummary({ listing }: { listing: PlannedListing }) {
  const { options, variants, images = [], category, description } = listing
  const facts = [
    category,
    variants.length > 1 && t('{count} variants', { count: variants.length }),
    images.length > 0 && t('{count} images', { count: images.length }),
    description && t('Description'),
    ...describeClearedFields(listing).map(capitalize),
  ]

  return (
    <>
      {options.map(({ name, values }) => (
        <small key={name}>
          {name}: {values.join(', ')}
        </small>
      ))}
      <small>{facts.filter(Boolean).join(' · ')}</small>
    </>
  )
}
