import type { ComponentChildren, ComponentProps } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { formatInteger } from '../format.ts'
import { t } from '../i18n.ts'

type ButtonProps = ComponentProps<'button'> & { label?: string | number }

/** A button that sends the form around it only if its `type` is `submit` */
export const Button = ({ label, children, ...props }: ButtonProps) => (
  <button type="button" {...props}>
    {label ?? children}
  </button>
)

export const Link = ({ to, label, class: kind = 'link' }: { to: string; label: string; class?: string }) => (
  <a class={kind} href={to}>
    {label}
  </a>
)

export type InputProps = ComponentProps<'input'> & { onValueChange?: (text: string) => void }

export const Input = ({ onValueChange, ...input }: InputProps) => (
  <input autocomplete="off" onInput={event => onValueChange?.(event.currentTarget.value)} {...input} />
)

export const TextField = ({ label, class: place, ...input }: InputProps & Slots<'label'>) => (
  <label class={place}>
    {label}
    <Input {...input} />
  </label>
)

export type Slots<Name extends string> = Partial<Record<Name, ComponentChildren>>
type TopProps = Slots<'head' | 'why' | 'children'> & { isLiveRegion?: boolean }

/** The heading of a view. With `isNews`, screen readers read it aloud whenever it changes. */
export const PageHeader = ({ head, why, isLiveRegion = false, children }: TopProps) => (
  <div class="top">
    <div aria-live={isLiveRegion ? 'polite' : undefined}>
      <h1>{head}</h1>
      <p>{why}</p>
    </div>
    {children && <div class="row">{children}</div>}
  </div>
)

/** Something that the user has to act on. Screen readers read an alert aloud as soon as it appears. */
export const Banner = ({ head, more, isAlert }: Slots<'head' | 'more'> & { isAlert?: boolean }) => (
  <p class="refused" role={isAlert ? 'alert' : undefined}>
    {head && <b>{head}</b>} {more}
  </p>
)

/** How many rows a list shows at first, and how many `Show more` adds */
const pageLength = 100

/** Returns the first rows of a long list, and a "Show more" button. The list collapses again when `search` changes. */
export function useShowMore<Row>(rows: readonly Row[], search = ''): [shown: readonly Row[], more: ComponentChildren] {
  const [shown, setShown] = useState(pageLength)
  useEffect(() => setShown(pageLength), [search])
  const label = t('Show {more} more of {all}', { more: pageLength, all: formatInteger(rows.length) })
  return [
    rows.slice(0, shown),
    rows.length > shown && <Button onClick={() => setShown(shown + pageLength)} label={label} />,
  ]
}

export const UndoBanner = ({ onUndo, children }: { onUndo: () => unknown; children: ComponentChildren }) => (
  <p class="refused done" role="status">
    {children} <Button class="bare" onClick={onUndo} label={t('Undo')} />
  </p>
)

type SearchProps = Pick<InputProps, 'placeholder' | 'defaultValue' | 'onValueChange' | 'onKeyDown' | 'children'> & {
  label: string
}

/** The row above a list, with a search field. `children` are further tools beside the field. */
export const SearchBar = ({ label, children, ...input }: SearchProps) => (
  <div class="row tools">
    <Input type="search" aria-label={label} placeholder={label} {...input} />
    {children}
  </div>
)

type StepperProps = {
  class: string
  productTitle: string
  quantity: number
  max?: number
  onChange: (units: number) => void
}

export const QuantityStepper = ({ class: kind, productTitle, quantity, max = Infinity, onChange }: StepperProps) => (
  <span class={kind}>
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
type LinesProps = { class?: string; headers?: Cells; rows: readonly Cells[]; footerRows?: readonly Cells[] }

/** A table with a name in the first column of each row, and numbers in the others */
export const SummaryTable = ({ class: kind = '', headers, rows, footerRows = [] }: LinesProps) => (
  <table class={`lines ${kind}`}>
    {headers && (
      <thead>
        <tr>
          {headers.map((cell, at) => (
            <th key={at} class={at > 0 ? 'num' : ''}>
              {cell}
            </th>
          ))}
        </tr>
      </thead>
    )}
    <tbody>{rows.map(rowOf)}</tbody>
    {footerRows.length > 0 && <tfoot>{footerRows.map(rowOf)}</tfoot>}
  </table>
)

const rowOf = ([what, ...cells]: Cells, at: number) => (
  <tr key={at}>
    <th scope="row">{what}</th>
    {cells.map((cell, at) => (
      <td key={at} class="num">
        {cell}
      </td>
    ))}
  </tr>
)

/** The heading of a column, its width in pixels, and `num` if it has numbers */
type Column = readonly [name: string, width?: number, kind?: 'num']
type WorkTableProps = Slots<'children'> & { class: string; columns: readonly Column[] }

/** The large table of a view, such as the list of orders. Below 700 px, the style sheet arranges each row as a small grid. */
export const DataTable = ({ class: kind, columns, children }: WorkTableProps) => (
  <table class={`orders ${kind}`}>
    <thead>
      <tr>
        {columns.map(([name, width, kind]) => {
          const Cell = name === '' ? 'td' : 'th'
          return (
            <Cell key={name} class={kind} style={{ width: width && `${width}px` }}>
              {name}
            </Cell>
          )
        })}
      </tr>
    </thead>
    {children}
  </table>
)
