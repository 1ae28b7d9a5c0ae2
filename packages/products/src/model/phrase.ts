/**
 * Fills the `{name}` placeholders of a message. `template` must be a string literal, because the web build replaces it
 * with its translation. The CLI prints it in English.
 */
export function phrase(template: string, values: Readonly<Record<string, unknown>> = {}): string {
  return template.replaceAll(/\{(\w+)\}/g, (_, name) => String(values[name]))
}

/** The names of the product fields as they appear in messages. */
export const fieldLabels = {
  name: phrase('name'),
  sku: phrase('SKU'),
  title: phrase('title'),
  price: phrase('price'),
  quantity: phrase('quantity'),
  perCustomer: phrase('purchase limit'),
  salePrice: phrase('sale price'),
  saleStarts: phrase('sale start date'),
  saleEnds: phrase('sale end date'),
  variant: phrase('variant'),
  optionValue: phrase('option'),
  description: phrase('description'),
  markdown: phrase('description'),
  shortDescription: phrase('short description'),
  category: phrase('category'),
  images: phrase('image URLs'),
  delivery: phrase('delivery'),
  position: phrase('position'),
  manufacturer: phrase('manufacturer'),
  safety: phrase('safety information'),
  opens: phrase('launch time'),
  extraShipping: phrase('extra shipping'),
  taxCode: phrase('tax code'),
}

export const describeEmptyCell = (field: string): string =>
  phrase("an empty cell doesn't remove the {field}", { field })
