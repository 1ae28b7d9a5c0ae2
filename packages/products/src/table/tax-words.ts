/** How headings and price cells say whether a price includes tax, in seven languages. */
import { parseAmount } from '../model/amount.ts'
import { anyOf, normalizeHeader } from './export-formats.ts'

/** A longer cell is a description, and trying each way to split it would be slow. */
const maxPriceCellLength = 80

const tax = anyOf('vat gst tax(?:es)? mwst ust (?:mehrwert)?steuern? tva iva btw impuestos impostos tasse')

export const withTax = anyOf(`(?:inc|in[ck]l(?:uding|usive(?:of)?|usief)?|with|mit|avec|con|com|met)${tax}
  ${tax}(?:incl?|included|inclusive|inclus[aeo]?|incluidos?|comprise|compresa) gross brutt?o ttc tvac ivato lordo`)

export const withoutTax = anyOf(`(?:exc?|e[xs][ck]l(?:uding|usive(?:of)?|usief)?|without|before|plus|ohne|zzgl)${tax}
  (?:hors|sans|sin|senza|sem|zonder)${tax} ${tax}(?:excl|excluded|exclusive|esclus[ae]|excluido) nett?o net ht htva`)

export const taxRatePattern = /\d[\d.,]{0,4} ?%/

const rateWord = anyOf(`rate class percent(?:age)? pct sales satz klasse schlussel prozent taux tipo tasa aliquota taxa
  tarief de di in #`)

/** Matches a normalized heading such as `VAT rate`, but not `Incl. VAT`, which may be a price. */
export const taxHeadingPattern = new RegExp(
  `^${rateWord}*(?:${tax}|umsatzsteuer|taxe|impuesto|impost[ao])${rateWord}*$`,
)

// Beside an amount, shorter forms are clear too, such as `excl.` and `c/ IVA`. They aren't enough to choose a column.
const shortTax = anyOf(`${tax} imp(?:uesto|ost[aeo])? tass?a umsatzsteuer ges(?:etzl)?mwst`)
const included = anyOf('inc in[ck]l(?:uded|usive|usief|us[aeo]?s?|uid[ao]s?)? comprises? compres[ae] inbegrepen')
const excluded = anyOf(`exc? e[xs][ck]l(?:uded|usive|usief|us[aeo]|uid[ao]s?)? (?:no|not|non|nao|niet)${included}`)
const plusShipping = anyOf(`(?:zzgl|plus|${excluded})(?:shipping|versand(?:kosten)?|verzendkosten)`)

const grossCellWords = anyOf(`${withTax} ${shortTax}?${included} (?:${included}|c|con|com)${shortTax} netttc`)
const netCellWords = anyOf(`${withoutTax} ${shortTax}?${excluded} netht
  (?:${excluded}|s|sin|sem|senza|pre|plus|zzgl|mas|mais|piu)${shortTax}`)
const cellWordsPattern = new RegExp(`^(?:${grossCellWords}|(?<net>${netCellWords}))${plusShipping}?$`)

/** Where an amount and the words about tax can meet. This is never inside a number or a word. */
const boundaryPattern = /[\s([+]|, |(?<!\p{L})\p{L}/gu

interface PriceCell {
  /** The amount with its currency, or the whole cell if it isn't one amount with words about tax. */
  amount: string
  isWithoutTax: boolean
}

/** Splits a cell such as `€4,99 incl. 21% btw`. Every word must be known, which keeps out `10 (12 inc VAT)`. */
export function splitPriceCell(cell: string): PriceCell {
  const unchanged = { amount: cell, isWithoutTax: false }
  if (cell.length > maxPriceCellLength || !/\p{L}/u.test(cell)) return unchanged

  for (const { index } of cell.matchAll(boundaryPattern)) {
    const [start, end] = [cell.slice(0, index), cell.slice(index)]
    const parts = readParts(start, end) ?? readParts(end, start)
    if (parts !== null) return parts
  }

  return unchanged
}

function readParts(amount: string, words: string): PriceCell | null {
  // A currency sign has to stay with the amount, where it's compared with the shop's currency.
  if (/\p{Sc}/u.test(words)) return null

  const letters = normalizeHeader(words.normalize('NFKC').replace(taxRatePattern, '').replaceAll('+', 'plus'))
  const match = cellWordsPattern.exec(letters)
  if (match === null || parseAmount(amount, null) === null) return null

  return { amount: amount.trim(), isWithoutTax: match.groups?.net !== undefined }
}
