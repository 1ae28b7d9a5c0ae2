import type { ComponentChildren, ComponentProps } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { formatInteger } from '../format.ts'
import { t } from '../i18n.ts'

type ButtonProps = ComponentProps<'button'> & { label?: string | number }

/** Unlike a native button, this one submits its form only if its `type` is `submit`. */
export const Button = ({ label, children, ...props }: ButtonProps) => (
  <button type="button" {...props}>
    {label ?? children}
  </button>
)

export const Link = ({ to, label, class: className = 'link' }: { to: string; label: string; class?: string }) => (
  <a class={className} href={to}>
    {label}
  </a>
)

export type InputProps = ComponentProps<'input'> & { onValueChange?: (text: string) => void }

export const Input = ({ onValueChange, ...inputProps }: InputProps) => (
  <input autocomplete="off" onInput={event => onValueChange?.(event.currentTarget.value)} {...inputProps} />
)

export const TextField = ({ label, class: className, ...inputProps }: InputProps & Slots<'label'>) => (
  <label class={className}>
    {label}
    <Input {...inputProps} />
  </label>
)

/** Optional props that each take any renderable content. */
export type Slots<Name extends string> = Partial<Record<Name, ComponentChildren>>
type PageHeaderProps = Slots<'title' | 'subtitle' | 'children'> & { isLiveRegion?: boolean }

/** The heading of a view. With `isLiveRegion`, screen readers announce it whenever it changes. */
export const PageHeader = ({ title, subtitle, isLiveRegion = false, children }: PageHeaderProps) => (
  <div class="top">
    <div aria-live={isLiveRegion ? 'polite' : undefined}>
      <h1>{title}</h1>
      <p>{subtitle}</p>
    </div>
    {children && <div class="row">{children}</div>}
  </div>
)

/** A message that needs the user's attention. With `isAlert`, screen readers announce it as soon as it appears. */
export const Banner = ({ title, detail, isAlert }: Slots<'title' | 'detail'> & { isAlert?: boolean }) => (
  <p class="callout" role={isAlert ? 'alert' : undefined}>
    {title && <b>{title}</b>} {detail}
  </p>
)

/** How many rows a list shows at first, and how many more each click on "Show more" adds. */
const pageSize = 100

/** Returns the first rows of a long list and a "Show more" button. The list collapses again when `search` changes. */
export function useShowMore<Row>(
  rows: readonly Row[],
  search = '',
): [visibleRows: readonly Row[], showMoreButton: ComponentChildren] {
  const [limit, setLimit] = useState(pageSize)
  useEffect(() => setLimit(pageSize), [search])

  const label = t('Show {more} more of {all}', { more: pageSize, all: formatInteger(rows.length) })
  const showMoreButton = rows.length > limit && (
    <Button class="button" onClick={() => setLimit(limit + pageSize)} label={label} />
  )
  return [rows.slice(0, limit), showMoreButton]
}

export const UndoBanner = ({ onUndo, children }: { onUndo: () => unknown; children: ComponentChildren }) => (
  <p class="callout done" role="status">
    {children} <Button class="bare" onClick={onUndo} label={t('Undo')} />
  </p>
)

type SearchBarProps = Pick<InputProps, 'placeholder' | 'defaultValue' | 'onValueChange' | 'onKeyDown' | 'children'> & {
  label: string
}

/** The toolbar above a list: a search field, followed by any other controls in `children`. */
export const SearchBar = ({ label, children, ...inputProps }: SearchBarProps) => (
  <div class="row tools">
    <Input type="search" aria-label={label} placeholder={label} {...inputProps} />
    {children}
  </div>
)

type QuantityStepperProps = {
  class: string
  productTitle: string
  quantity: number
  max?: number
  onChange: (quantity: number) => void
}

export const QuantityStepper = ({
  class: className,
  productTitle,
  quantity,
  max = Infinity,
  onChange,
}: QuantityStepperProps) => (
  <span class={className}>
    <Button
      aria-label={t('One {product} less', { product: productTitle })}
      onClick={() => onChange(quantity - 1)}
      label="−"
    />
    <b>{formatInteger(quantity)}</b>
    <Button
      aria-label={t('One {product} more', { product: productTitle })}
      disabled={quantity >= max}
      onClick={() => onChange(quantity + 1)}
      label="+"
    />
  </span>
)

type Cells = readonly ComponentChildren[]
type SummaryTableProps = { class?: string; headers?: Cells; rows: readonly Cells[]; footerRows?: readonly Cells[] }

/** A table with a label in the first column and numbers in the others. */
export const SummaryTable = ({ class: className = '', headers, rows, footerRows = [] }: SummaryTableProps) => (
  <table class={`lines ${className}`}>
    {headers && (
      <thead>
        <tr>
          {headers.map((cell, index) => (
            <th key={index} class={index > 0 ? 'num' : ''}>
              {cell}
            </th>
          ))}
        </tr>
      </thead>
    )}
    <tbody>{rows.map(renderSummaryRow)}</tbody>
    {footerRows.length > 0 && <tfoot>{footerRows.map(renderSummaryRow)}</tfoot>}
  </table>
)

const renderSummaryRow = ([label, ...cells]: Cells, index: number) => (
  <tr key={index}>
    <th scope="row">{label}</th>
    {cells.map((cell, index) => (
      <td key={index} class="num">
        {cell}
      </td>
    ))}
  </tr>
)

/** A column's heading, its width in pixels, and the class `num` if it holds numbers. */
type Column = readonly [heading: string, width?: number, className?: 'num']
type DataTableProps = Slots<'children'> & { class: string; columns: readonly Column[] }

/** The main table of a view, such as the order list. Below 700 px, the stylesheet lays out each row as a small grid. */
export const DataTable = ({ class: className, columns, children }: DataTableProps) => (
  <table class={`orders ${className}`}>
    <thead>
      <tr>
        {columns.map(([heading, width, columnClass]) => {
          const Cell = heading === '' ? 'td' : 'th'
          return (
            <Cell key={heading} class={columnClass} style={{ width: width && `${width}px` }}>
              {heading}
            </Cell>
          )
        })}
      </tr>
    </thead>
    {children}
  </table>
)
