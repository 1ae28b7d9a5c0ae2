/** The lengths of a UPC, an EAN, and a GTIN-14. Leading zeros turn one into the next. */
const barcodeLengths = [12, 13, 14]

/** Returns every way in which a scanner may send this code. Any text that isn't such a barcode has only one. */
export function listCodeSpellings(code: string): string[] {
  if (!/^\d+$/.test(code) || !barcodeLengths.includes(code.length)) return [code]

  const digits = code.replace(/^0+/, '')
  return barcodeLengths.filter(length => length >= digits.length).map(length => digits.padStart(length, '0'))
}

/** A short barcode has eight digits. So do ordinary amounts in a currency without decimals, such as the dong. */
export function looksLikeBarcode(text: string, isWholeCurrencyAmount: boolean): boolean {
  return (isWholeCurrencyAmount ? /^(?:0\d{7,}|\d{12,})$/ : /^\d{8,}$/).test(text)
}
