import type { ComponentChildren, ComponentProps } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { count } from '../counts.ts'
import { say } from '../say.ts'

type ButtonProps = ComponentProps<'button'> & { label?: string | number }

/** A button that sends the form around it only if its `type` is `submit` */
export const Button = ({ label, children, ...props }: ButtonProps) => (
  <button type="button" {...props}>
    {label ?? children}
  </button>
)

export const Go = ({ to, label, class: kind = 'link' }: { to: string; label: string; class?: string }) => (
  <a class={kind} href={to}>
    {label}
  </a>
)

export type InputProps = ComponentProps<'input'> & { onText?: (text: string) => void }

export const Input = ({ onText, ...input }: InputProps) => (
  <input autocomplete="off" onInput={event => onText?.(event.currentTarget.value)} {...input} />
)

export const TextField = ({ label, class: place, ...input }: InputProps & Contents<'label'>) => (
  <label class={place}>
    {label}
    <Input {...input} />
  </label>
)

export type Contents<Name extends string> = Partial<Record<Name, ComponentChildren>>
type TopProps = Contents<'head' | 'why' | 'children'> & { isNews?: boolean }

/** The heading of a view. With `isNews`, screen readers read it aloud whenever it changes. */
export const Top = ({ head, why, isNews = false, children }: TopProps) => (
  <div class="top">
    <div aria-live={isNews ? 'polite' : undefined}>
      <h1>{head}</h1>
      <p>{why}</p>
    </div>
    {children && <div class="row">{children}</div>}
  </div>
)

/** Something that the user has to act on. Screen readers read an alert aloud as soon as it appears. */
export const Banner = ({ head, more, isAlert }: Contents<'head' | 'more'> & { isAlert?: boolean }) => (
  <p class="refused" role={isAlert ? 'alert' : undefined}>
    {head && <b>{head}</b>} {more}
  </p>
)

/** How many rows a list shows at first, and how many `Show more` adds */
const pageLength = 100

/** Returns the first rows of a long list, and a "Show more" button. The list collapses again when `search` changes. */
export function useFirst<Row>(rows: readonly Row[], search = ''): [shown: readonly Row[], more: ComponentChildren] {
  const [shown, setShown] = useState(pageLength)
  useEffect(() => setShown(pageLength), [search])
  const label = say('Show {more} more of {all}', { more: pageLength, all: count(rows.length) })
  return [
    rows.slice(0, shown),
    rows.length > shown && <Button onClick={() => setShown(shown + pageLength)} label={label} />,
  ]
}

export const Done = ({ onUndo, children }: { onUndo: () => unknown; children: ComponentChildren }) => (
  <p class="refused done" role="status">
    {children} <Button class="bare" onClick={onUndo} label={say('Undo')} />
  </p>
)

type SearchProps = Pick<InputProps, 'placeholder' | 'defaultValue' | 'onText' | 'onKeyDown' | 'children'> & {
  label: string
}

/** The row above a list, with a search field. `children` are further tools beside the field. */
export const Search = ({ label, children, ...input }: SearchProps) => (
  <div class="row tools">
    <Input type="search" aria-label={label} placeholder={label} {...input} />
    {children}
  </div>
)

type StepperProps = { class: string; product: string; units: number; max?: number; onSet: (units: number) => void }

export const Stepper = ({ class: kind, product, units, max = Infinity, onSet }: StepperProps) => (
  <span class={kind}>
    <Button aria-label={say('One {product} less', { product })} onClick={() => onSet(units - 1)} label="−" />
    <b>{count(units)}</b>
    <Button
      aria-label={say('One {product} more', { product })}
      disabled={units >= max}
      onClick={() => onSet(units + 1)}
      label="+"
    />
  </span>
)

type Cells = readonly ComponentChildren[]
type LinesProps = { class?: string; head?: Cells; rows: readonly Cells[]; foot?: readonly Cells[] }

/** A table with a name in the first column of each row, and numbers in the others */
export const Lines = ({ class: kind = '', head, rows, foot = [] }: LinesProps) => (
  <table class={`lines ${kind}`}>
    {head && (
      <thead>
        <tr>
          {head.map((cell, at) => (
            <th key={at} class={at > 0 ? 'num' : ''}>
              {cell}
            </th>
          ))}
        </tr>
      </thead>
    )}
    <tbody>{rows.map(rowOf)}</tbody>
    {foot.length > 0 && <tfoot>{foot.map(rowOf)}</tfoot>}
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
type WorkTableProps = Contents<'children'> & { class: string; columns: readonly Column[] }

/** The large table of a view, such as the list of orders. Below 700 px, the style sheet arranges each row as a small grid. */
export const WorkTable = ({ class: kind, columns, children }: WorkTableProps) => (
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
