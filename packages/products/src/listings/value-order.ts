/** An export lists each option's values in a cell of their own, which a seller who renames a value needn't edit. */
import type { ShopListing } from '../model/types.ts'

/**
 * Returns an option's values after an import. A renamed value keeps its place, and a new one goes last. The values
 * that are in `listed` then take each other's places, so that they are in its order.
 *
 * @param fileValues the value in each of the file's rows, with the name of the row's product if the shop has it
 */
export function mergeValueOrder(
  { options, variants }: ShopListing,
  optionIndex: number,
  fileValues: readonly { name: string | undefined; value: string }[],
  listed: readonly string[],
): string[] {
  const current = options[optionIndex]?.values ?? []
  const newValues = new Map(fileValues.map(({ name, value }) => [name, value]))
  const variantsByValue = Map.groupBy(variants, ({ values }) => values[optionIndex])

  const rename = (value: string): string[] => {
    const names = variantsByValue.get(value)?.map(({ name }) => newValues.get(name) ?? value) ?? [value]
    const isStillUsed = names.includes(value) || fileValues.some(row => row.value === value)
    return isStillUsed ? [value] : names.filter(name => !current.includes(name))
  }

  const values = new Set([...current.flatMap(rename), ...fileValues.map(({ value }) => value)])
  values.delete('')

  const ordered = new Set(listed.flatMap(rename).filter(value => values.has(value)))
  const queue = [...ordered]
  return [...values].map(value => (ordered.has(value) ? (queue.shift() as string) : value))
}

/** Without checksums, only its place among the rows tells that a value such as `Medium` has replaced the listed `M`. */
export function replaceRenamedValues(listed: readonly string[], used: readonly string[]): string[] {
  const values = [...listed]

  for (const [index, value] of used.entries()) {
    if (values.includes(value)) continue

    const place = values.indexOf(used[index - 1] ?? '') + 1
    const isFree = place < values.length && !used.includes(values[place] as string)
    values[isFree ? place : values.length] = value
  }

  return values
}
