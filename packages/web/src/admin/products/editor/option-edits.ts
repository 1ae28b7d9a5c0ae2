/** Changes a product's options, and keeps its variants in step with them. */
import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { createSimilarVariant } from './new-variant.ts'
import { type OptionForm, type ProductForm, updateVariant, type VariantForm } from './product-form.ts'

const toKey = (values: readonly string[]): string => JSON.stringify(values)

export const findVariantByValues = (form: ProductForm, values: readonly string[]): VariantForm | undefined =>
  form.variants.find(variant => toKey(variant.values) === toKey(values))

/** Lists every combination of the options' values, in the seller's order. */
export function listCombinations(options: readonly OptionForm[]): string[][] {
  let combinations: string[][] = [[]]
  for (const { values } of options) {
    const choices = values.length > 0 ? values : ['']
    combinations = combinations.flatMap(combination => choices.map(value => [...combination, value]))
  }
  return combinations
}

const moveListItem = <Item>(items: readonly Item[], from: number, to: number): Item[] =>
  items.toSpliced(from, 1).toSpliced(to, 0, ...items.slice(from, from + 1))

export const addOption = (form: ProductForm): ProductForm => ({
  ...mapValues(form, values => [...values, '']),
  options: [...form.options, { name: '', values: [] }],
})

export const moveOption = (form: ProductForm, from: number, to: number): ProductForm =>
  sortVariants({
    ...mapValues(form, values => moveListItem(values, from, to)),
    options: moveListItem(form.options, from, to),
  })

/** Variants that differed only in this option become one. The first active one stays. */
export function removeOption(form: ProductForm, index: number): ProductForm {
  const reduced = mapValues(form, values => values.toSpliced(index, 1))
  const activeFirst = reduced.variants.toSorted((a, b) => Number(b.isActive) - Number(a.isActive))
  const isKept = (variant: VariantForm) =>
    activeFirst.find(({ values }) => toKey(values) === toKey(variant.values)) === variant

  return keepVariants({ ...reduced, options: form.options.toSpliced(index, 1) }, isKept)
}

export const updateOption = (form: ProductForm, index: number, changes: Partial<OptionForm>): ProductForm => ({
  ...form,
  options: form.options.map((option, position) => (position === index ? { ...option, ...changes } : option)),
})

/** An option's first value goes to the existing variants. Each further value adds variants. */
export function addOptionValue(form: ProductForm, index: number, value: string): ProductForm {
  const values = getValues(form, index)
  const extended = updateOption(form, index, { values: [...values, value] })
  if (values.length === 0) return mapValues(extended, chosen => chosen.with(index, value))

  const combinations = listCombinations(extended.options).filter(combination => combination[index] === value)
  return combinations.reduce((current, combination) => activateVariant(current, combination, index), extended)
}

export function renameOptionValue(form: ProductForm, index: number, from: string, to: string): ProductForm {
  const renamed = updateOption(form, index, { values: getValues(form, index).map(old => (old === from ? to : old)) })
  return mapValues(renamed, values => (values[index] === from ? values.with(index, to) : values))
}

export const includesValue = (values: readonly string[], value: string): boolean =>
  values.some(other => other.toLowerCase() === value.toLowerCase())

export function isNewNameTaken({ values, renaming }: OptionForm): boolean {
  if (renaming === undefined) return false

  const others = values.filter(value => value !== renaming.value)
  return includesValue(others, normalizeProductName(renaming.text))
}

/** Applies the names that are being typed. An empty one is dropped, and one that is taken stays to be corrected. */
export function finishRenamings(form: ProductForm): ProductForm {
  return form.options.reduce((current, option, index) => {
    if (option.renaming === undefined || isNewNameTaken(option)) return current

    const { value, text } = option.renaming
    const finished = updateOption(current, index, { renaming: undefined })
    return renameOptionValue(finished, index, value, normalizeProductName(text) || value)
  }, form)
}

export const moveOptionValue = (form: ProductForm, index: number, from: number, to: number): ProductForm =>
  sortVariants(updateOption(form, index, { values: moveListItem(getValues(form, index), from, to) }))

export function removeOptionValue(form: ProductForm, index: number, value: string): ProductForm {
  const values = getValues(form, index).filter(other => other !== value)
  const isBeingRenamed = form.options[index]?.renaming?.value === value
  const reduced = updateOption(form, index, { values, ...(isBeingRenamed && { renaming: undefined }) })
  if (values.length === 0) return mapValues(reduced, chosen => chosen.with(index, ''))

  return keepVariants(reduced, variant => variant.values[index] !== value)
}

/** Offers a combination. If it was removed a moment ago or archived, its SKU comes back with its stock. */
export function activateVariant(form: ProductForm, values: string[], extendedOption?: number): ProductForm {
  const existing = findVariantByValues(form, values)
  if (existing !== undefined) return updateVariant(form, existing.key, { isActive: true })

  const removed = form.removed.find(variant => toKey(variant.values) === toKey(values))
  return insertVariant(form, removed ?? createSimilarVariant(form, values, extendedOption))
}

/** Adds a variant, in place of any other with the same values. */
export function insertVariant(form: ProductForm, variant: VariantForm): ProductForm {
  const { variants, removed } = keepVariants(form, ({ values }) => toKey(values) !== toKey(variant.values))
  const remaining = removed.filter(({ key }) => key !== variant.key)
  return sortVariants({ ...form, variants: [...variants, variant], removed: remaining })
}

/** A saved variant stays in the listing as an archived one, so it can be restored. */
export function deactivateVariant(form: ProductForm, variant: VariantForm): ProductForm {
  if (variant.saved === null) return keepVariants(form, ({ key }) => key !== variant.key)
  return updateVariant(form, variant.key, { isActive: false, stock: null })
}

/** Lists the variants that an edit would take off sale. */
export const listLostVariants = (before: ProductForm, after: ProductForm): VariantForm[] =>
  before.variants.filter(
    ({ key, isActive }) => isActive && !after.variants.some(variant => variant.key === key && variant.isActive),
  )

const getValues = (form: ProductForm, index: number): string[] => form.options[index]?.values ?? []

function mapValues(form: ProductForm, change: (values: string[]) => string[]): ProductForm {
  const update = (variant: VariantForm) => ({ ...variant, values: change(variant.values) })
  return { ...form, variants: form.variants.map(update), removed: form.removed.map(update) }
}

function keepVariants(form: ProductForm, isKept: (variant: VariantForm) => boolean): ProductForm {
  const removed = form.variants.filter(variant => !isKept(variant) && variant.saved !== null)
  return { ...form, variants: form.variants.filter(isKept), removed: [...form.removed, ...removed] }
}

function sortVariants(form: ProductForm): ProductForm {
  const compare = (a: VariantForm, b: VariantForm) => {
    const differences = form.options.map(
      ({ values }, index) => values.indexOf(a.values[index] ?? '') - values.indexOf(b.values[index] ?? ''),
    )
    return differences.find(difference => difference !== 0) ?? 0
  }

  return { ...form, variants: form.variants.toSorted(compare) }
}
