import type { RowGroup } from './groups.ts'
import type { ProductRow, ProductTable } from './table.ts'
import { readUntrackedAnswer, readVisibilityHeading, readYesOrNo } from './yes-no-columns.ts'

/** Reads a row's answers in the yes/no columns that were found by the words in their headings. */
export class AnswerReader {
  readonly #table: ProductTable
  /** The columns of each question about visibility. A question has several if the file has several locations. */
  readonly #questions
  readonly #trackingColumns
  readonly #firstAnswers = new Map<RowGroup, string[]>()

  constructor(table: ProductTable) {
    const { columns, headers } = table
    const headings = columns.shown.flatMap(column => {
      const heading = readVisibilityHeading(headers[column] ?? '')
      return heading === null ? [] : { ...heading, column }
    })

    this.#table = table
    this.#questions = [...Map.groupBy(headings, ({ question }) => question).values()]
    this.#trackingColumns = columns.tracked.map(column => ({
      column,
      untrackedAnswer: readUntrackedAnswer(headers[column] ?? ''),
    }))
  }

  /** Returns the heading of a column that hides the row, or null. */
  findHidingColumn(row: ProductRow, group: RowGroup): string | null {
    for (const locations of this.#questions) {
      const answers = locations.flatMap(({ column, isNegated, isAboutVariant }) => {
        // A parent row, which has no price, can hide its variants whatever they say.
        const isParent = group.head.get('price') === '' && !isAboutVariant
        const own = isAboutVariant ? row.getCell(column) : this.readCell(row, group, column)
        const texts = [own, isParent ? group.head.getCell(column) : ''].filter(text => text !== '')

        // An unclear answer hides too, because publishing a product by mistake is worse.
        return texts.length === 0 ? [] : { column, hides: texts.some(text => readYesOrNo(text) !== !isNegated) }
      })

      const [first] = answers
      if (first !== undefined && answers.every(({ hides }) => hides)) return this.#table.headers[first.column] ?? ''
    }

    return null
  }

  isUntracked(row: ProductRow, group: RowGroup): boolean {
    return (
      this.#trackingColumns.length > 0 &&
      this.#trackingColumns.every(
        ({ column, untrackedAnswer }) => readYesOrNo(this.readCell(row, group, column)) === untrackedAnswer,
      )
    )
  }

  /** An empty cell inherits the first answer among the product's rows. */
  readCell(row: ProductRow, group: RowGroup, column: number): string {
    const own = row.getCell(column)
    if (own !== '' || group.rows.length === 1) return own

    const answers = this.#firstAnswers.get(group) ?? []
    this.#firstAnswers.set(group, answers)
    answers[column] ??= group.rows.find(row => row.getCell(column) !== '')?.getCell(column) ?? ''
    return answers[column]
  }
}
