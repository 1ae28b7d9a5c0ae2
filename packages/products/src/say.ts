/**
 * Fills the `{name}` placeholders of a message for the owner. `sentence` must be a string literal, because the build of the web
 * page replaces it with its translation. The command line prints it in English.
 */
export function say(sentence: string, values: Readonly<Record<string, unknown>> = {}): string {
  return sentence.replaceAll(/\{(\w+)\}/g, (_, name) => String(values[name]))
}

/** The names of the product fields as they appear in messages. */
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
