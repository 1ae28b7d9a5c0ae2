import type { PlannedListing } from '@bazaar/products'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { formatCurrency, formatInteger, formatSignedInteger } from '../state/format.ts'
import { Button } from '../ui/button.tsx'
import { Badge } from '../ui/layout.tsx'
import type { PreviewRow } from './preview-rows.ts'

const initialRowCount = 10
const additionalRowCount = 200

export function PreviewTable({ rows }: { rows: readonly PreviewRow[] }) {
  const [limit, setLimit] = useState(initialRowCount)
  const hiddenCount = Math.max(0, rows.length - limit)

  return (
    <section class="card import-changes">
      <table aria-label={t('Changes')}>
        <thead>
          <tr>
            <th>{t('Product')}</th>
            <th class="money">{t('Price')}</th>
            <th class="money">{t('Stock')}</th>
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map(row => (
            <ChangeRow key={row.key} row={row} />
          ))}
        </tbody>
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

function ChangeRow({ row: { title, isNew, listing, prices, priceChange, newStock } }: { row: PreviewRow }) {
  const lowestPrice = formatCurrency(Math.min(...prices))
  const hasOnePrice = new Set(prices).size === 1

  return (
    <tr>
      <th scope="row">
        <b>{title}</b> {isNew && <Badge tone="open">{t('New')}</Badge>}{' '}
        {listing?.isDraft && <Badge>{t('Draft')}</Badge>}
        {listing && <ListingSummary listing={listing} />}
      </th>
      <td class="money">
        {hasOnePrice ? lowestPrice : t('From {price}', { price: lowestPrice })}
        {priceChange && (
          <small>
            <s>{formatCurrency(priceChange.oldPrice)}</s> {formatSignedInteger(Math.round(priceChange.ratio * 100))}%
          </small>
        )}
      </td>
      <td class="money">{newStock !== null && formatInteger(newStock)}</td>
    </tr>
  )
}

function ListingSummary({ listing }: { listing: PlannedListing }) {
  const { options, variants, images = [], category, description } = listing
  const facts = [
    category,
    variants.length > 1 && t('{count} variants', { count: variants.length }),
    images.length > 0 && t('{count} images', { count: images.length }),
    description && t('Description'),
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
