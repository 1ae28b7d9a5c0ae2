import { type ListingColumn, listingColumns } from './headers.ts'

/**
 * The column headers in the product exports of other platforms, with one table each for WooCommerce, PrestaShop,
 * Shopify, Square, Etsy, and Google Merchant Center. A table's first row has Bazaar's field names (`-` for an ignored
 * column), and each other row has the headers in one language. A file is recognized by a row's first header. In a
 * header, `#` matches any number and `…` any text.
 */
const formatTables = `
price             | type | sku           | title  | published      | saleStarts                            | saleEnds                              | available     | quantity   | salePrice         | attribute
Regular price     | Type | SKU           | Name   | Published      | Date sale price starts                | Date sale price ends                  | In stock?     | Stock      | Sale price        | Attribute # value(s)
Regulärer Preis   | Typ  | Artikelnummer | Name   | Veröffentlicht | Datum, an dem Angebotspreis beginnt   | Datum, an dem Angebotspreis endet     | Vorrätig?     | Lager      | Angebotspreis     | Attribut # Wert(e)
Precio normal     | Tipo | SKU           | Nombre | Publicado      | Día en que empieza el precio rebajado | Día en que termina el precio rebajado | ¿Existencias? | Inventario | Precio rebajado   | Valor(es) del atributo #
Tarif régulier    | Type | UGS           | Nom    | Publié         | Date de début de promo                | Date de fin de promo                  | En stock ?    | Stock      | Tarif promo       | Valeur(s) de l’attribut #
Prezzo di listino | Tipo | SKU           | Nome   | Pubblicato     | Data di partenza del prezzo in saldo  | Data in cui termina l'offerta         | In stock?     | Magazzino  | Prezzo in offerta | Attributo # valuta(e)
Reguliere prijs   | Type | SKU           | Naam   | Gepubliceerd   | Startdatum actieprijs                 | Einddatum actieprijs                  | Op voorraad?  | Voorraad   | Actieprijs        | Attribuut # waarde(n)
Preço             | Tipo | SKU           | Nome   | Publicado      | Data de preço promocional começa em   | Data de preço promocional termina em  | Em estoque?   | Estoque    | Preço promocional | Valores do atributo #
Preço normal      | Tipo | REF           | Nome   | Publicado      | Data de início do preço promocional   | Data de término do preço promocional  | Em stock?     | Stock      | Preço promocional | Atributo # valor(es)

price                | sku         | title  | quantity | enabled
Price (tax incl.)    | Reference   | Name   | Quantity | Status
Final price          | Reference   | Name   | Quantity | Status
Montant TTC          | Référence   | Nom    | Quantité | État
Precio (imp. incl.)  | Referencia  | Nombre | Cantidad | Estado
Prezzo (tasse incl.) | Riferimento | Nome   | Quantità | Stato

group      | price         | sku         | title | variant       | published                 | published | available                 | quantity
Handle     | Variant Price | Variant SKU | Title | Option# Value | Published                 | Status    | Variant Inventory Tracker | Variant Inventory Qty
URL handle | Price         | SKU         | Title | Option# value | Published on online store | Status    | Inventory tracker         | Inventory quantity

title     | variant        | sku | price | salePrice         | archived | available | quantity          | optionName    | attribute      | soldAtLocation
Item Name | Variation Name | SKU | Price | Online Sale Price | Archived | Stockable | Current Quantity… | Option Name # | Option Value # | Enabled…

currency      | title | sku | price | quantity | choices
CURRENCY_CODE | TITLE | SKU | PRICE | QUANTITY | VARIATION # VALUES

-          | sku | title | available    | price | salePrice  | saleStarts
image link | id  | title | availability | price | sale price | sale price effective date
`

/** Maps the column headers of one platform's export to product fields. `-` means "ignore". */
export type ExportFormat = readonly (readonly [pattern: string, field: ProductField | '-'])[]

export const exportFormats: readonly ExportFormat[] = formatTables.trim().split(/\n\n/).flatMap(parseFormatTable)

/** Returns one format for each language in the table. */
function parseFormatTable(table: string): ExportFormat[] {
  const [fields = [], ...headerRows] = table.split('\n').map(line => line.split('|').map(cell => cell.trim()))
  return headerRows.map(headers =>
    fields.map((field, column) => [toHeaderPattern(headers[column] ?? ''), field as ProductField] as const),
  )
}

function toHeaderPattern(header: string): string {
  return normalizeHeader(header) + (header.endsWith('…') ? '…' : '')
}

/** Normalizes a header for matching: lowercase, no accents, spaces, or punctuation except `?`, and `#` for numbers. */
export function normalizeHeader(header: string): string {
  const letters = header.normalize('NFKD').toLowerCase().replaceAll('_', ' ')
  return letters.replaceAll(/\d+/g, '#').replaceAll(/[^\p{L}#?]/gu, '')
}

/** Words are spelled as by `normalizeHeader`. It drops the spaces, so compounds such as `Lagermenge` match too. */
export const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`

/**
 * For each product field, the headers that people use in handmade lists, in seven languages. Earlier entries win.
 * An entry such as `name+title` matches the column `name`, but only if the file also has a column `title`.
 */
export const headerAliases = {
  choices: [],
  checksums: ['bazaarchecksums'],
  sku: [
    'sku variantsku artikelnummer artikelnr itemno itemnumber articleno articlenumber ugs defaultcode',
    'reference referenz referencia riferimento referentie internalreference internereferenz referenceinterne referenciainterna riferimentointerno',
    'artnr artno artikelcode ref refinterne refarticle codearticle codart codicearticolo',
    // If a file has both `name` and `title`, as Bazaar's own exports do, the column `name` holds the SKU.
    'name+title',
  ],
  group: [],
  type: [],
  giftCard: ['giftcard'],
  variant: [
    'variantvalues attributevalues variantenwerte attributwerte',
    'variations+optionset# variations+itemiddonotchange',
  ],
  attribute: ['option#+optionset#'],
  published: ['published active veroffentlicht publie publicado pubblicato gepubliceerd'],
  archived: [],
  enabled: [],
  soldAtLocation: [],
  currency: ['currencycode currency wahrungscode wahrung'],
  perCustomer: [
    'percustomer',
    'limitpercustomer maxpercustomer purchaselimit limitprokunde hochstmengeprokunde limiteparclient limiteporcliente limitepercliente limietperklant',
    'limit limite limiet hochstmenge',
  ],
  saleStarts: ['datesalepricestarts salestarts salepriceeffectivedate'],
  saleEnds: ['datesalepriceends saleends'],
  salePrice: [
    'saleprice angebotspreis aktionspreis tarifpromo prixpromo preciorebajado prezzoinofferta actieprijs precopromocional',
  ],
  price: [
    'pricetaxincl pricetaxincluded priceinclvat prixttc montantttc preisinklmwst preisinklsteuern bruttopreis precioimpincl precioimpuestosincl prezzotasseincl prijsinclbtw precocomiva precocomimpostos',
    'vkbrutto bruttovk verkaufspreisbrutto preisbrutto prixdeventettc prixunitairettc pvttc pvp',
    'regularprice regularerpreis normalerpreis tarifregulier precionormal prezzodilistino reguliereprijs preconormal',
    'price variantprice unitprice sellingprice salesprice retailprice listprice preis einzelpreis stuckpreis verkaufspreis vk vkpreis prix prixunitaire prixdevente precio preciounitario preciodeventa prezzo prezzounitario prezzodivendita preco precounitario prijs stukprijs verkoopprijs',
    // Beside a plain price, a bare `TTC` may be a total or a yes or no.
    'ttc',
    'pricetaxexcl pricetaxexcluded prixht montantht precioimpexcl prezzotasseescl vknetto prixdeventeht',
  ],
  available: ['availability'],
  tracked: [],
  backorders: [
    'variantinventorypolicy continuesellingwhenoutofstock backordersallowed?',
    'lieferruckstandeerlaubt? ruckstandeerlaubt? permitirreservasdeproductosagotados? autoriserlescommandesdeproduitsenrupture? abilitagliordiniarretrati? nabestellingentoestaan? saopermitidasencomendas? permitirencomendaspendentes?',
  ],
  // These correct the quantity; see `count-columns.ts`.
  newQuantity: [],
  withheld: [],
  committed: [],
  quantity: [
    'onhandcurrent+onhandnew',
    'quantity qty stock instock onhand stocklevel stockquantity units menge anzahl bestand lager lagerbestand stuck stuckzahl quantite enstock cantidad existencias inventario quantita giacenza magazzino quantidade estoque aantal voorraad variantinventoryqty inventoryquantity quantityonhand qtyavailable quantiteenmain cantidadalamano verfugbaremenge vorhandenemenge',
    'qte',
  ],
  title: [
    'name productname articlename itemname productnaam artikelnaam produktname artikelname naam nom nomduproduit nombre nome',
    'title producttitle bezeichnung artikelbezeichnung produktbezeichnung designation libelle titre titel titulo titolo',
    'nameofthearticle nameoftheproduct namedesartikels namedesprodukts namedesproduktes nomdelarticle nombredelarticulo nombredelproducto nomedellarticolo nomedelprodotto nomearticolo nomeprodotto nomedoartigo nomedoproduto naamvanhetartikel naamvanhetproduct',
    'product article item produkt artikel produit producto articulo prodotto articolo produto artigo',
  ],
} satisfies Record<string, readonly string[]>

/** What a column of a product file can contain, such as `price` or `title`. */
export type ProductField = keyof typeof headerAliases | ListingColumn

/** The fields of a single product, as opposed to those of its listing. */
export const skuFields = Object.keys(headerAliases) as readonly (keyof typeof headerAliases)[]
export const productFields: readonly ProductField[] = [...skuFields, ...listingColumns]
