/**
 * Recognizes longer headings for stock and price, such as `Current stock`, in seven languages. Every word of a heading
 * must be known, which keeps out `Minimum stock` and `Cost price`.
 */
import { currencyCodes, parseAmount } from '../model/amount.ts'
import { parseWholeNumber } from '../model/cell-values.ts'
import { findUnknownColumns, getColumnValues, type MappedCells, type TableCells } from './columns.ts'
import { anyOf, normalizeHeader } from './export-formats.ts'
import { hasUnitOfMeasure, measurementPatterns } from './measurements.ts'
import { splitPriceCell, taxHeadingPattern, taxRatePattern, withoutTax, withTax } from './tax-words.ts'

/** Also limits how long the patterns can backtrack. */
const maxHeadingLetters = 48

/** A larger number is more likely a barcode than a stock level. */
const maxLikelyStock = 99_999

const sharedWords = `current(?:ly)? actual(?:es)? aktuell(?:er?)? actuel(?:le|e)? attual[ei] atua(?:l|is) huidige?
  variant products? produkt artikel produit producto prodotto produto of in im en de du del di do em`

const stockNoun = anyOf(`stocks? inventory quantity qty onhand bestands? menge stuckzahl lager vorrat quantites? qte
  inventaire cantidad existencias? inventario quantita qta giacenz[ae] scort[ae] quantidade qtde? estoque voorraad
  aantal hoeveelheid (?:units|unidades|pezzi)(?:available|disponibles|disponiveis|disponibili) availableunits
  verfugbareanzahl cantdisponible`)

const stockWord = anyOf(`${sharedWords} ${stockNoun} available physical remaining left totale? level count(?:ed)?
  balance units items pcs pieces (?:number|no|amount)in verfugbar(?:er?)? vorhanden(?:er?)? vorratige physischer ist
  gesamt waren stand anzahl stuck stk auf dispo(?:nibles?|$) nombreen reel(?:le)? physique restante? niveau unites
  enmain real(?:es?)? fisic[oa] nivel unidades a(?:la)?mano enmano enalmacen disponibil[ei] effettiva
  (?:a|in|di)?magazzino pezzi disponivel saldo noestoque emmaos? beschikba(?:ar|re) aanwezige? fysieke stuks opvoorraad
  closing`)

const priceNoun = anyOf('price preis vk prix pv precio pvp prezzo preco prijs')

const priceWord = anyOf(`${sharedWords} ${priceNoun} selling sell sales retail regular normale? standard finale? unit
  item each per(?:unit|item|piece|stuk) shop store online web(?:shop|site)? customer consumer our verkaufs laden end
  kunden einzel stuck (?:pro|je)stuck vente public unitaire detail alunite boutique venta (?:al|ao)?publico unitario
  porunidade? tienda vendita (?:al)?pubblico aldettaglio venda varejo loja verkoop winkel consumenten stuks?`)

/** A heading that ends in `in` counts deliveries, except for `en main`. */
const stockPattern = new RegExp(`^(?=.*${stockNoun})${stockWord}+(?<![^a]in)$`)

const createPricePattern = (taxWords: string): RegExp =>
  new RegExp(`^(?=.*${priceNoun})${priceWord}*${taxWords}${priceWord}*$`)

const netPricePattern = createPricePattern(withoutTax)

/** In Odoo and SAP, the standard price is a cost. */
const standardPrice = `^(?:standard${priceNoun}|${priceNoun}standard)$`

/** Known words that spell something else. `em` and `in` make a minimum. */
const lookalikePattern = new RegExp(`(?<!it)emin|${standardPrice}`)

/** Earlier ones win. */
const pricePatterns = [createPricePattern(withTax), createPricePattern(''), netPricePattern]

/** These only choose the columns to suggest, so a part of the heading is enough. */
const likelyPatterns = {
  price: new RegExp(`${priceNoun}|^(?:rrp|msrp|uvp|${withTax}|${withoutTax})$`),
  quantity: new RegExp(
    anyOf(`${stockNoun} avail verfugbar disponi beschikba (?<!dis|ac)count(?!r|y|er) inventur anzahl
    gezahlt ^zahlung$ comptage recuento conteo conteggio contagem ^telling`),
  ),
}

/** Numbers that aren't worth suggesting: costs, thresholds, forecasts, measurements, and codes. */
const otherNumberPattern = new RegExp(
  anyOf(`cost kost cout custo(?!m) revient einstand purchas buy wholesale supplier fournisseur einkauf ^ek achat compra
    acquisto inkoop ^m(?:in|ax|oq) m(?:ini?|ax)$ minim maxim ^low order alert safety sicherheit securit segur sicurezz
    veiligheid melde target ^soll forecast expected projected prognos prev[iu] pronost aterme virtu verwacht incoming
    committed unavailable reserv sold(?!e) value weight gewicht poids peso year code ^id id$ ${standardPrice}
    ^(?:base|sales|stock|basis|mengen|lager|verkaufs)?(?:unit[ea]?|unidade?|einheit|eenheid)$`),
)

const isCurrency = (word: string): boolean => currencyCodes.has(word) || /^(?:euros?|eur|usd|gbp|\p{Sc})$/iu.test(word)

function toLetters(heading: string): string {
  const text = heading.replace(taxRatePattern, '').replaceAll(/\p{L}+/gu, word => (isCurrency(word) ? '' : word))
  const letters = normalizeHeader(text)
  return letters.length > maxHeadingLetters ? '' : letters
}

/** Such as another price, or the stock's value. */
export function isMoneyHeading(heading = ''): boolean {
  const letters = toLetters(heading)
  const isPrice = likelyPatterns.price.test(letters) && !likelyPatterns.quantity.test(letters)
  return isPrice || (heading.match(/\p{L}+|\p{Sc}/gu) ?? []).some(isCurrency)
}

const salePricePattern = new RegExp(
  `^(?=.*${priceNoun}).*${anyOf(`(?<!re)sale(?!s) special discount offer promo reduced clearance sonder angebot
    (?<!trans)a[ck]ti(?:on|e) reduziert rabatt solde reduit remise rebaj oferta especial descuento scontat saldo desconto
    aanbieding korting`)}`,
)

export const isSalePriceHeading = (heading: string): boolean =>
  salePricePattern.test(toLetters(heading)) && !isOtherNumberHeading(heading)

export const isNetPriceHeading = (heading: string): boolean => netPricePattern.test(toLetters(heading))

/** Fills a field that has no column yet, unless several fit equally well. Returns whether it did. */
export function mapLongHeading(field: 'price' | 'quantity', table: MappedCells): boolean {
  const { headers, mapping } = table
  if (mapping.columns[field].length > 0) return false

  const isNumber = (text: string) => parseAmount(field === 'price' ? splitPriceCell(text).amount : text, null) !== null
  const findMatches = (pattern: RegExp) =>
    findUnknownColumns(headers, mapping)
      .filter(column => pattern.test(toLetters(headers[column] ?? '')))
      .filter(column => !lookalikePattern.test(toLetters(headers[column] ?? '')))
      .filter(
        column => field === 'price' || !(isMoneyHeading(headers[column]) || hasUnitOfMeasure(headers[column] ?? '')),
      )
      .filter(column => holdsMostly(table, column, isNumber))

  const patterns = field === 'price' ? pricePatterns : [stockPattern]
  const matches = patterns.map(findMatches).find(columns => columns.length > 0)
  if (matches?.length !== 1) return false

  mapping.columns[field] = matches
  return true
}

/** A count sheet may have the expected stock in one column, and the counted stock in another. */
const countedPattern = new RegExp(
  `^${stockNoun}?${anyOf('counted physicalcount gezahlte?r? comptee? contad[oa] contat[oa] getelde?')}${stockNoun}?$`,
)

export const isCountedHeading = (heading: string): boolean => countedPattern.test(toLetters(heading))

export const isStockHeading = (heading: string): boolean => stockPattern.test(toLetters(heading))

export const isPlaceHeading = (heading: string): boolean =>
  /location|shelf|aisle|^bin|warehouse|lager|regal/.test(normalizeHeader(heading))

/** Whether a heading suggests a number of units, as `Available` and `New quantity` do. */
export function isLikelyCountHeading(heading: string): boolean {
  const letters = toLetters(heading)
  if (likelyPatterns.price.test(letters) || isMoneyHeading(heading) || isOtherNumberHeading(heading)) return false
  return likelyPatterns.quantity.test(letters) || countedPattern.test(letters)
}

function isOtherNumberHeading(heading: string): boolean {
  const letters = toLetters(heading)
  const isPercentage = heading.replace(taxRatePattern, '').includes('%')
  return isPercentage || taxHeadingPattern.test(letters) || otherNumberPattern.test(letters)
}

/** Narrows the headings of numeric columns to those that the owner most likely means. */
export function pickLikelyHeadings(field: 'price' | 'quantity', headings: readonly string[]): string[] {
  const possible = headings.filter(heading => !isOtherNumberHeading(heading))
  const likely = possible.filter(heading => likelyPatterns[field].test(toLetters(heading)))
  return likely.length > 0 ? likely : possible
}

/** These say that a number is stock, whatever else the heading says, as in `Stock Leeds` and `Boxes on hand`. */
const plainStockPattern = new RegExp(
  anyOf(`stock invent onhand bestand lager vorrat existencia giacenz scort magazzino estoque voorraad avail verfugbar
    disponi beschikba in(?:warehouse|store|shop) onshelf ^(?:[qs]oh|anz|stck|cant|quant|qnty|inv|dispo)$`),
)

/** These mean stock only if the heading's other words are about stock too: `Total count`, but not `Thread count`. */
const bareCountPattern = new RegExp(
  `^${stockWord}*${anyOf(`count units pcs pieces remaining left balance stuck stk vorhanden unites restante? unidades
    pezzi saldo stuks aanwezig`)}${stockWord}*$`,
)

/** A quantity that describes one item, as in `Pack qty` and `Anzahl Seiten`. */
const contentsPattern = new RegExp(
  anyOf(`pack case box carton bundle uom per(?:unit|item|set) ^net pages karton gebinde inhalt full vpe seiten colis
    boite ^lot lot$ conditionnement caja paquete envase confezion scatola caixa embalagem pacote doos verpak inhoud
    pagina`),
)

const storedGoodsNoun = anyOf('stocks? inventory inventaire inventar(?:io)? bestands? lager voorraad estoque')

/**
 * These name the stock but don't count it: an item's number, its place, a time span, or a rule for ordering. Headings
 * are matched without spaces, so `restock` and `days` are anchored, or they'd match `Store stock` and `Today's stock`.
 */
const aboutStockPattern = new RegExp(
  anyOf(`^${storedGoodsNoun}(?:no|nr|ref|num(?:m?ber|mer)?|location|bin|platz|ort|fach|locatie)$
    ^(?:numero|emplacement|ubicacion)(?:de?|di)?invent (?:^|(?<!s)to|suggested|recommended)restock ^days
    days(?:$|left|onhand) threshold turnover step$ increment limit$ discount`),
)

/** Whether a heading in a product list speaks of stock. Such a list has many other numbers, such as a pack's size. */
export function speaksOfStock(heading: string): boolean {
  const letters = toLetters(heading)
  if (isMoneyHeading(heading) || isOtherNumberHeading(heading) || aboutStockPattern.test(letters)) return false
  if (plainStockPattern.test(letters) || bareCountPattern.test(letters) || countedPattern.test(letters)) return true

  return likelyPatterns.quantity.test(letters.replaceAll('count', '')) && !contentsPattern.test(letters)
}

const container = anyOf(`${contentsPattern.source}(?<!showcase) packag(?:e|ing) packung verpakking confezione contents?
  ctn pkg pk bag pallet crate tray`)

/**
 * A pack's size, or another figure of one item. A container must be in the singular, because `Units per box` is a size,
 * but `Boxes` may be the stock. Likewise, `Shelf` is a place, but `Shelf count` isn't.
 */
const itemFigurePattern = new RegExp(
  anyOf(`${container}(?:size|of|unit|gro(?:ß|ss)e)?$ per(?:${container}|roll|piece|bottle|inner|outer) packungs colisage
    ^ve$ (?:thread|page|review)count (?<!ope)rating ^(?:shelf|bin|aisle|regal|location)(?:no|nr|number)?$`),
)

const placeOrVariant = anyOf(`store shop location branch warehouse site negozio magazzino winkel locatie filia
  size colou?r variant sku title taglia maat kleur`)

/** `Sheets per pad` describes one item, but `Copies per store` and `Units per size` may be the stock. */
const perItemPattern = new RegExp(`(?<!\\bas)\\sper\\s(?!${placeOrVariant})\\p{L}`, 'iu')

/** Text before a unit that suggests stock: an item and its size (`Bottles 750 ml`), or a place (`Warehouse (kg)`). */
const countedSubjectPattern = /^(?:\p{L}+[\s(]+\d[\d.,]*|(?:warehouse|store|shop) ?)$/iu

/** Whether a heading ends in a unit, unless the words before the unit suggest stock, as in `Remaining (kg)`. */
function isMeasurementHeading(heading: string): boolean {
  return measurementPatterns.some(pattern => {
    const subject = heading.replace(pattern, '')
    return pattern.test(heading) && !speaksOfStock(subject) && !countedSubjectPattern.test(subject)
  })
}

/** Whether a heading that doesn't speak of stock could still mean it, such as `Copies` or a word in another language. */
function couldBeStock(heading: string): boolean {
  if (isMeasurementHeading(heading)) return false

  const letters = toLetters(heading)
  const isPackQuantity = contentsPattern.test(letters) && likelyPatterns.quantity.test(letters)
  const withoutUnit = toLetters(heading.replace(/[([][^([]*$/, ''))
  const isItemFigure = itemFigurePattern.test(letters) || itemFigurePattern.test(withoutUnit)
  return !(isPackQuantity || isItemFigure || perItemPattern.test(heading) || aboutStockPattern.test(letters))
}

/** Lists the unused columns that may hold the stock of a table in which none was recognized. */
export function findStockCandidates(table: MappedCells): string[] {
  const { headers, mapping } = table
  if (mapping.columns.quantity.length > 0) return []

  const headings = findUnknownColumns(headers, mapping)
    .filter(column => holdsMostly(table, column, text => parseWholeNumber(text) <= maxLikelyStock))
    .map(column => headers[column] ?? '')
    .filter(heading => !isMoneyHeading(heading))
  if (mapping.columns.price.length === 0) return pickLikelyHeadings('quantity', headings)

  const stockHeadings = headings.filter(speaksOfStock)
  return stockHeadings.length > 0 ? stockHeadings : pickLikelyHeadings('quantity', headings.filter(couldBeStock))
}

function holdsMostly(table: TableCells, column: number, fits: (text: string) => boolean): boolean {
  const values = getColumnValues(table, column)
  return values.filter(fits).length > values.length / 2
}
