import type { ComponentChildren } from 'preact'
import type { Slots } from '../../shared/ui/components.tsx'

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

/** The main table of a view. On narrow screens, the stylesheet lays out each row as a small grid. */
export const DataTable = ({ class: className, columns, children }: DataTableProps) => (
  <table class={className}>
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
