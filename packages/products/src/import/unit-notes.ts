/** Finds prices by weight, length, area, or volume, in seven languages. The shop sells only whole items. */
import { yesPattern } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'
import { anyOf, normalizeHeader } from '../table/export-formats.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductTable } from '../table/table.ts'

const metricUnit = anyOf('gram(?:me?|mi|mo|[ao])? met(?:er|re|ro|ri) lit(?:er|re|ro|ri)')

const longUnit = anyOf(`(?:[kcq]h?u?ilo|[ck]enti|zenti|mill?i|quadrat|kubik|lauf)?${metricUnit}[sn]? (?:k|ch|qu)il[oi]s?
  kgs? lbs? pounds? ounces? oz yards? yds? foot feet ft sqft sqm inch(?:es)? gallons? tonnes? tons? pfund libras? onzas?
  etto cm mm ml cl ltr? mtr? lfm qm m[23]`)

/** These letters are also sizes and articles, so in a heading they count only after `per`, an amount, or a bracket. */
const shortUnit = anyOf('g gr m l')

const per = `(?:/|\\b${anyOf('per pro je par por au al le el il')} ) ?`
const amount = '(?:\\d[\\d.,]* ?)'
const unit = `(?:${longUnit}|${shortUnit})\\b(?!['’])`

const weightWord = anyOf('weight gewicht poids peso')
const byWeight = `\\b${anyOf('by nach au por a op')} ${weightWord}\\b`

/** `Price in pounds` and `Price (Ft)` name a currency, so these are units only after a word such as `per`. */
const currencyLookalike = '(?:pound|libra|(?<!sq )ft)'

/** Matches `Price per m`, `Price (100 g)`, and `Kilopreis`. */
const headingPattern = new RegExp(
  `${per}${amount}?${unit}|(?:[([]|${amount})${shortUnit}\\b|` +
    `(?:^|[^a-z])(?!${currencyLookalike})${longUnit}(?:preis|prijs|price)?\\b`,
)

/** `500 g` and `Bottle (750 ml)` are the size of one item, but `1 kg` and `100 g` are usual measures for a price. */
const cellPattern = new RegExp(
  `^\\D*(?:\\b|${per}${amount})${unit}|^(?:1|100|1000) ?${unit}\\.?$|^${weightWord}$|${byWeight}`,
)

const perPattern = new RegExp(`^[€$£]? ?${per}`, 'i')

const unitHeading = anyOf('units? einheit unite unidad unita unidade eenheid')

/** Every word must be known, which keeps out `Weight unit` and `Purchase unit`. */
const unitHeadingPattern = new RegExp(
  `^${anyOf(`${unitHeading} uom(?:name|code)? um udm me per pro par por je soldby soldper pricedby pricedper
    measure(?:ment)?`)}$|` +
    `^${anyOf('price pricing sales? selling base preis verkaufs mengen ma(?:ß|ss) basis prijs verkoop meet maat')}` +
    `(?:${unitHeading}|uom|per|pro)$|^(?:prix|precio|prezzo|preco)(?:par|por|per|al|au)$|` +
    `^${unitHeading}(?:of|de|di|and)?` +
    `${anyOf('measure(?:ment)? sale type name precision mesure vente prix medida venta precio misura vendita venda')}$`,
)

/** In `Weight,Unit`, the unit belongs to the weight. */
const measurementPattern = new RegExp(
  anyOf(`weight length width height volume content gewicht lange breite hohe inhalt fullmenge poids longueur conten peso
    longitud lunghezza comprimento conteudo lengte inhoud packsize ^net(?:qty|quantity) grundpreis`),
)

/** A heading such as `Price unit` or `Sold by` names the unit of sale, even if it follows a weight. */
const sellingPattern = new RegExp(anyOf('pri pre[iczo] sale sell sold verk ven[dt] ^(?:per|pro|par|por|je)$'))

const sizePattern = new RegExp(`^${anyOf('size gro(?:ß|ss)e taille tamano formato tamanho maat')}$`)

/** The heading of a yes/no column, such as `Sold by weight`. */
const byWeightPattern = new RegExp(`^${anyOf('sold sell pri[cj] pre[iczo] verk ven[dt]')}\\w* ${byWeight}`)

export function findUnitNotes(table: ProductTable, rows: readonly SelectedRow[]): ImportNote[] {
  const { headers, columns } = table
  const label = phrase('prices by weight or measure are imported as the price of one item')

  const priceHeadings = [...columns.price, ...columns.salePrice].map(column => headers[column] ?? '')
  const measuredHeadings = priceHeadings.filter(heading => headingPattern.test(toWords(heading)))
  if (measuredHeadings.length > 0) return measuredHeadings.map(heading => [label, quoteValue(heading)])

  const unitReaders = [...headers.keys()].flatMap(column => createUnitReader(headers, column) ?? [])
  return rows.flatMap(({ row, group, title }): ImportNote[] => {
    const getCell = (column: number) => row.getCell(column) || group.head.getCell(column)
    const measure = unitReaders.map(readUnit => readUnit(getCell)).find(isMeasure)
    return measure === undefined ? [] : [[label, `${quoteValue(title || row.get('sku'))} (${quoteValue(measure)})`]]
  })
}

/** Returns what a row is sold by, or an empty text. */
type UnitReader = (getCell: (column: number) => string) => string

function createUnitReader(headers: readonly string[], column: number): UnitReader | null {
  const heading = headers[column] ?? ''
  if (byWeightPattern.test(toWords(heading))) return getCell => (yesPattern.test(getCell(column)) ? heading : '')
  if (!isUnitColumn(headers, column)) return null

  // The unit belongs to the size in `500,ml`, but not in `Large,kg` or `140,per m`.
  const followsSize =
    sizePattern.test(normalizeHeader(headers[column - 1] ?? '')) && !sellingPattern.test(normalizeHeader(heading))
  return getCell => {
    const cell = getCell(column)
    return followsSize && /^[\d.,]+$/.test(getCell(column - 1)) && !perPattern.test(cell) ? '' : cell
  }
}

function isUnitColumn(headers: readonly string[], column: number): boolean {
  const name = normalizeHeader((headers[column] ?? '').replaceAll(/\(.*\)/g, ''))
  if (!unitHeadingPattern.test(name)) return false

  const previous = headers[column - 1] ?? ''
  const previousLacksUnit =
    measurementPattern.test(normalizeHeader(previous)) && !headingPattern.test(toWords(previous))
  return !previousLacksUnit || sellingPattern.test(name)
}

/** A longer cell is a description, and searching it would be slow. */
const maxUnitLength = 40

const isMeasure = (cell: string): boolean => cell.length <= maxUnitLength && cellPattern.test(toWords(cell))

/** Returns `price per m2` for `Price per m²`, `price_per_m2`, and `PricePerM2`. */
function toWords(text: string): string {
  const spaced = text.replaceAll(/(?<=\p{Ll}{2})(?=\p{Lu})|[_\s-]+/gu, ' ')
  return spaced.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase()
}
