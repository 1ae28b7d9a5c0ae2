import { mapListingFields } from '@bazaar/contract/store/listing-rules'

/** Returns each header with and without a number after it, as in "Image" and "Image 2". */
const numbered = (headers: string) => headers.replaceAll(/\S+/g, '$& $&#')

/** Returns each header as databases and shop systems qualify it, as in `product_category` and `item_category`. */
const prefixed = (headers: string) => headers.replaceAll(/\S+/g, 'product$& item$& article$&')

/**
 * The headers of the columns that describe a listing, as `normalizeHeader` spells them: those of Shopify, of
 * WooCommerce in its translations, and of handmade lists in seven languages. Earlier entries win.
 */
export const listingHeaderAliases = {
  listing: ['listing listingid itemgroupid'],
  listingTitle: ['listingtitle'],
  markdown: ['descriptionmarkdown'],
  shortDescription: [
    'shortdescription kurzbeschreibung descripcioncorta descriptioncourte brevedescrizione descrizionebreve kortebeschrijving descricaocurta descricaobreve',
    `descriptionshort ${prefixed('shortdescription')}`,
  ],
  description: [
    'bodyhtml description productdescription longdescription beschreibung produktbeschreibung artikelbeschreibung descripcion descrizione beschrijving omschrijving descricao',
    `descriptionhtml descriptionlong fulldescription ${prefixed('longdescription')}`,
  ],
  category: [
    'category categories productcategory kategorie kategorien warengruppe categorie categoria categorias categorieen',
    `categoryname categorynames categorytitle categorypath maincategory ${prefixed('category categories categoryname')}`,
    'kategoriename produktkategorie artikelkategorie nomcategorie nomdecategorie nomdelacategorie categorieduproduit ' +
      'nombrecategoria nombredecategoria nombredelacategoria categoriadelproducto nomecategoria nomedellacategoria ' +
      'categoriaprodotto nomedacategoria categoriadoproduto categorienaam productcategorie',
  ],
  imagePosition: ['imageposition'],
  variantImage: ['variantimage variantimageurl variantenbild'],
  images: [
    numbered(
      'imagesrc productimageurl imagelink additionalimagelink image images imageurl imageurls picture pictures photo photos photourl ' +
        'bild bilder bildurl bildurls foto fotos urlimage urldelimage imagen imagenes urlimagen urldeimagen urldelaimagen ' +
        'immagine immagini urlimmagine afbeelding afbeeldingen afbeeldingurl imagem imagens urlimagem urldaimagem',
    ),
    numbered(`mainimage mainimageurl pictureurl ${prefixed('image images imageurl imageurls photo picture')}`),
  ],
  position: ['position sortorder reihenfolge posicion posizione positie posicao'],
  draft: ['draft entwurf brouillon borrador bozza concept rascunho hidden'],
  visibility: [
    'squareonlineitemvisibility visibilityincatalog visibilityincatalogue sichtbarkeitimkatalog visibilidadenelcatalogo visibilitedanslecatalogue visibilitanelcatalogo zichtbaarheidincatalogus visibilidadenocatalogo',
    'visibility sichtbarkeit visibilidad visibilite visibilita zichtbaarheid visibilidade visible sichtbar ispublished websitepublished status',
  ],
  // Found by the words in their headers; see `yes-no-columns.ts`.
  shown: [],
  sellable: ['sellable canbesold saleok availablefororder'],
  delivery: ['delivery lieferung livraison entrega consegna levering'],
  requiresShipping: ['variantrequiresshipping requiresshipping'],
  shippingEnabled: ['shippingenabled'],
  pickupEnabled: ['pickupenabled'],
  ...mapListingFields((_name, { column, otherColumns }) => {
    const header = column.replaceAll(' ', '')
    return [`${header} metabazaar${header} ${otherColumns}`]
  }),
  awaitingLaunch: ['awaitinglaunch metabazaarawaitinglaunch'],
  optionName: [
    'option#name optionset# attribute#name attribut#name nombredelatributo# nomdelattribut# attributo#nome attribuut#naam nomedoatributo# atributo#nome',
  ],
  optionOrder: ['option#order'],
  optionValue: [
    `option#value option#wert ${numbered('option opcion opzione optie opcao')} variant variante ` +
      'variation variations varianten variantes varianti variacion variazione variatie variacao ' +
      'size große grosse groesse taille talla tamano taglia misura maat tamanho ' +
      'color colour farbe couleur colore kleur cor material matiere materiale materiaal style stil estilo stile stijl format formato',
  ],
  id: [
    'id token productid itemid articleid jeton identifiant identificador identificativo',
    'produktid artikelid idproduit idduproduit idarticle iddelarticle idproducto iddeproducto iddelproducto iddelarticulo',
    'idprodotto iddelprodotto idarticolo idproduto iddoproduto iddoartigo idproduct',
    'externalid externeid idexterne idexterno idesterno',
  ],
  parent: ['parent ubergeordnetesprodukt superior genitore hoofd ascendente pai'],
  soldIndividually: [
    'soldindividually? nureinzelnverkaufen? vendidoindividualmente? vendreindividuellement? vendutosingolarmente? wordtindividueelverkocht? venderindividualmente?',
  ],
} satisfies Record<string, readonly string[]>

export type ListingColumn = keyof typeof listingHeaderAliases
export const listingColumns = Object.keys(listingHeaderAliases) as readonly ListingColumn[]
