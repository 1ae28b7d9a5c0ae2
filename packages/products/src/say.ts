/**
 * Returns a message for the owner, with the value `name` in the place of `{name}`. The build of the shop's page replaces the
 * English sentence by its translation, so it must be a plain string. Commands print the English sentence.
 */
export function say(sentence: string, values: Readonly<Record<string, unknown>> = {}): string {
  return sentence.replaceAll(/\{(\w+)\}/g, (_, name) => String(values[name]))
}

/** What messages call the values of a product and the meanings of columns. */
export const fieldNames = {
  name: say('name'),
  sku: say('SKU'),
  title: say('title'),
  price: say('price'),
  quantity: say('quantity'),
  perCustomer: say('limit per customer'),
  salePrice: say('sale price'),
  saleStarts: say('first day of the sale'),
  saleEnds: say('last day of the sale'),
  variant: say('variant'),
}
