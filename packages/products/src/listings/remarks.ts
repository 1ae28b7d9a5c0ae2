import { phrase } from '../model/phrase.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import type { ProductRow } from '../table/table.ts'

/** Collects what a listing can't take over as the file has it. None of this stops an import. */
export class ListingRemarks {
  readonly notes: ImportNote[] = []

  add(label: string, { row }: ProductRow, value: string): void {
    this.notes.push([label, `${phrase('row {row}', { row })} (${quoteValue(value)})`])
  }

  /** Returns `text`, or its beginning with an ellipsis if it has more than `max` characters. */
  shorten(text: string, max: number, row: ProductRow): string {
    if (text.length <= max) return text

    const characters = [...text]
    if (characters.length <= max) return text

    this.add(phrase('shortened to {max} characters', { max }), row, text)

    // A cut within a line could leave half of a link, so a line break in the last tenth is the better place.
    const start = characters.slice(0, max - 1).join('')
    const lineEnd = start.lastIndexOf('\n')
    return `${lineEnd > 0.9 * start.length ? start.slice(0, lineEnd).trimEnd() : start}…`
  }
}
