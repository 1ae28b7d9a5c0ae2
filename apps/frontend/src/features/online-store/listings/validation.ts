import { BazaarError, type ListingOption, type ListingVariant, normalizeProductName } from '@bazaar/contract'
import { quoteExcerpt } from '../../../http/validation.ts'

/** Normalizes a one-line text like a product name, so that texts that look alike are equal. */
export function cleanListingLabel(field: string, text: string): string {
  const label = normalizeProductName(text)
  if (label === '') throw new BazaarError('INVALID', `${field} must not be blank`)
  return label
}

export function cleanOptions(options: readonly ListingOption[]): ListingOption[] {
  return options.map(({ name, values }, index) => ({
    name: cleanListingLabel(`options.${index}.name`, name),
    values: values.map(value => cleanListingLabel(`options.${index}.values`, value)),
  }))
}

export function cleanVariants(variants: readonly ListingVariant[]): ListingVariant[] {
  return variants.map(({ name, values, image }, index) => ({
    name: cleanListingLabel(`variants.${index}.name`, name),
    values: values.map(value => cleanListingLabel(`variants.${index}.values`, value)),
    image,
  }))
}

/** Makes sure that each choice of values leads to at most one SKU. Not every combination needs one. */
export function validateVariants(options: readonly ListingOption[], variants: readonly ListingVariant[]): void {
  const optionNames = options.map(({ name }) => name)
  assertUnique(optionNames, name => `two options are named ${name}`)
  for (const { name, values } of options) {
    assertUnique(values, value => `the option ${quoteExcerpt(name)} has the value ${value} twice`)
  }

  const skus = variants.map(({ name }) => name)
  assertUnique(skus, name => `the SKU ${name} is in variants twice`)
  if (options.length === 0 && variants.length > 1) {
    throw new BazaarError('INVALID', 'a listing with several variants needs an option, such as Size')
  }

  for (const variant of variants) validateValues(options, variant)

  const combinations = variants.map(({ values }) => values.join('\n'))
  assertUnique(combinations, combination => `two variants have the values ${combination.replaceAll('\\n', ' / ')}`)
}

function validateValues(options: readonly ListingOption[], { name, values }: ListingVariant): void {
  const variant = `the variant ${quoteExcerpt(name)}`
  if (values.length !== options.length) {
    throw new BazaarError('INVALID', `${variant} needs one value per option (${options.length}), got ${values.length}`)
  }

  options.forEach((option, index) => {
    const value = values[index] as string
    if (option.values.includes(value)) return

    const problem = `has the value ${quoteExcerpt(value)}, which the option ${quoteExcerpt(option.name)} doesn't list`
    throw new BazaarError('INVALID', `${variant} ${problem}`)
  })
}

function assertUnique(texts: readonly string[], describeProblem: (quoted: string) => string): void {
  const seen = new Set<string>()
  for (const text of texts) {
    if (seen.has(text)) throw new BazaarError('INVALID', describeProblem(quoteExcerpt(text)))
    seen.add(text)
  }
}
