import type { ComponentChildren } from 'preact'
import { t } from '../../shared/i18n.ts'
import { ReplacementBadge, StatusBadge, TestBadge } from '../orders/components/order-labels.tsx'
import { formatInteger } from '../state/format.ts'
import { type BuyerRow, countUnits, type VariantUnits } from './guests.ts'
import { OrderRow, OrderSection } from './order-rows.tsx'

export const describeItems = (items: readonly VariantUnits[]): string =>
  items.map(({ label, units }) => `${formatInteger(units)}\u00a0×\u00a0${label}`).join(' · ')

export const describeTotal = (rows: readonly BuyerRow[]): string =>
  `${t('{count} orders', { count: rows.length })} · ${t('{count} units', { count: countUnits(rows) })}`

interface BuyerRowsProps {
  title: string
  rows: readonly BuyerRow[]
  /** Renders the checkbox for one row, or for all of them. */
  renderCheckbox: (rows: readonly BuyerRow[], label: string) => ComponentChildren
}

/** A titled list of buyers, each with what they still have and their order's status. */
export const BuyerRows = ({ title, rows, renderCheckbox }: BuyerRowsProps) => (
  <OrderSection title={title} count={rows.length} checkbox={renderCheckbox(rows, t('Select all: {title}', { title }))}>
    {rows.map(row => (
      <OrderRow
        key={row.order.number}
        order={row.order}
        checkbox={renderCheckbox([row], t('Select order #{number}', { number: row.order.number }))}
        detail={describeItems(row.items)}
      >
        <span class="badges">
          <TestBadge order={row.order} />
          <ReplacementBadge order={row.order} />
          <StatusBadge order={row.order} />
        </span>
      </OrderRow>
    ))}
  </OrderSection>
)
