import t from 'tap'
import { openProductFile, type ReadProductsOptions, readProducts } from '../src/index.ts'

const label = 'prices by weight or measure are imported as the price of one item'
const split = (texts: string) => texts.split(/\s*\|/)

async function readUnitNotes(text: string, options: ReadProductsOptions = {}): Promise<string[]> {
  const { notes } = readProducts(await openProductFile(Buffer.from(text), 'list.csv'), options)
  return notes.filter(note => note.startsWith(label))
}

const readPriceHeading = (heading: string) =>
  readUnitNotes(`Name;${heading}\nBrie;9`, { overrides: new Map([[heading, 'price']]) })

t.test('a heading that gives a price by weight or measure gets a note, in seven languages', async t => {
  t.strictSame(await readUnitNotes('Name;Price (per kg)\nBrie;9'), [`${label}: "Price (per kg)"`])

  for (const heading of split(`Price per kg|Price/kg|price_per_m|PricePerKg|Price per pound|Price / lb|Price per yard
    |Price per m²|Price per sq ft|Price/ft
    |€/m|Price (100g)|Preis je 100 g|Kilopreis|Meterpreis|kg-Preis|Preis pro lfm
    |Quadratmeterpreis|Preis (€/l)|Prix au kilo|Prix au mètre|Prix le litre|Precio por metro|Precio por kilogramo
    |Prezzo al chilo|Prezzo all'etto|Preço por quilo|Preço por quilograma|Prijs per meter|Literprijs`)) {
    t.strictSame(await readPriceHeading(heading), [`${label}: "${heading}"`], heading)
  }
})

t.test('other headings get none', async t => {
  for (const heading of split(`Price per item|Unit price|Prix à l'unité|Price L|Price in pounds|Price (pounds)
    |Preis inkl. 19 % MwSt.|Prezzo netto|Prezzo al pubblico|Price (GBP)|Price (Ft)|Instagram price`)) {
    t.strictSame(await readPriceHeading(heading), [], heading)
  }
})

t.test('a column of units names the products that are priced by measure', async t => {
  t.strictSame(await readUnitNotes('Name;Price;Unit\nBrie;9;kg\nMug;7;each\nRope;2;m'), [
    `${label}: "Brie" ("kg"), "Rope" ("m")`,
  ])

  for (const heading of split(`UOM|UOM_Name|Unit of Measure|Sold by
    |Price unit|Price per|Einheit|Mengeneinheit|Maßeinheit|ME
    |Unité|Unité de vente|Unidad de medida|Unità di misura|U.M.|Unidade|Eenheid|Verkoopeenheid`)) {
    t.strictSame(await readUnitNotes(`Name;Price;${heading}\nBrie;9;kg`), [`${label}: "Brie" ("kg")`], heading)
  }

  for (const unit of split('KG|Kilo|per lb|€/kg|100 g|1kg|je 250 g|m²|Mètre|metri|litros|lfd. Meter|Pound (lb)|L')) {
    t.strictSame(await readUnitNotes(`Name;Price;Unit\nBrie;9;${unit}`), [`${label}: "Brie" ("${unit}")`], unit)
  }
})

t.test("an item's own size or weight isn't the measure of its price", async t => {
  for (const unit of split("each|Stück|pcs|500 g|750ml|Bag of 2 kg|Bottle (750 ml)|1 kg bag|à l'unité|Set")) {
    t.strictSame(await readUnitNotes(`Name;Price;Unit\nBrie;9;${unit}`), [], unit)
  }

  for (const headings of split(`Weight;Unit|Inhalt;Einheit|Inhalt;Maßeinheit|Pack size;UOM|Net qty;Unit
    |Grundpreis;Einheit|Shelf;Variant Weight Unit|Shelf;Purchase unit`)) {
    t.strictSame(await readUnitNotes(`Name;Price;${headings}\nBrie;9;2;kg`), [], headings)
  }
})

t.test("a unit beside a weight is the price's if its heading says so, or if the weight has its own", async t => {
  for (const headings of ['Weight;Price unit', 'Weight;Sold by', 'Gewicht;Verkaufseinheit', 'Weight (kg);Unit']) {
    t.strictSame(await readUnitNotes(`Name;Price;${headings}\nRope;9;2;m`), [`${label}: "Rope" ("m")`], headings)
  }
})

t.test("a unit beside a size is the size's only if that is a number", async t => {
  t.strictSame(await readUnitNotes('Name;Price;Size;Unit\nOil;9;500;ml\nRope;4;2,5;m\nEggs;3;Large;kg\nBrie;9;;kg'), [
    `${label}: "Eggs" ("kg"), "Brie" ("kg")`,
  ])
  t.strictSame(await readUnitNotes('Name;Price;Size;Sold by\nRope;4;8;m'), [`${label}: "Rope" ("m")`])
})

t.test('a product that is sold by weight gets the note without a unit', async t => {
  for (const heading of split(`Sold by weight|Sold by weight?|Priced by weight (Y/N)|Verkauf nach Gewicht|Vendu au poids
    |Vendido por peso`)) {
    const notes = await readUnitNotes(`Name;Price;${heading}\nBrie;9;Y\nMug;7;N\nCap;5;`)
    t.strictSame(notes, [`${label}: "Brie" ("${heading}")`], heading)
  }
  t.strictSame(await readUnitNotes('Name;Price;Sold by\nBrie;9;Weight\nMug;7;Each'), [`${label}: "Brie" ("Weight")`])

  for (const heading of split('Weight|Shipping by weight|Selling weight')) {
    t.strictSame(await readUnitNotes(`Name;Price;${heading}\nMug;7;1`), [], heading)
  }
})

t.test('"per kg" is the unit of the price, even beside a size', async t => {
  t.strictSame(await readUnitNotes('Name;Price;Size;Unit\nLinen;9;140;per metre\nPrawns;30;16;/kg\nOil;9;500;ml'), [
    `${label}: "Linen" ("per metre"), "Prawns" ("/kg")`,
  ])
})

t.test('a unit that only ends in "weight" gets no note', async t => {
  t.strictSame(await readUnitNotes('Name;Price;Unit\nYarn;9;Skein, DK weight\nHam;4;Fixed weight\nBrie;9;By weight'), [
    `${label}: "Brie" ("By weight")`,
  ])
})

t.test('"ml/bottle" beside a size belongs to the size, but "€/kg" to the price', async t => {
  const rows = 'Oil;9;500;ml/bottle\nTea;4;50;g per pack\nPrawns;30;16;€/kg'
  t.strictSame(await readUnitNotes(`Name;Price;Size;Unit\n${rows}`), [`${label}: "Prawns" ("€/kg")`])
})
