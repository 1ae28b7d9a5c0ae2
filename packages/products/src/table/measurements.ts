/** Recognizes units of measure in headings. */
import { anyOf } from './export-formats.ts'

const longUnit = anyOf(`[mck]m [mc]?m[23²³] inch(?:es)? ft feet yd [mcd]l lit(?:er|re)s? (?:fl.?)?oz gal [mk]g gr
  grams? gramm lbs? gsm g/m[2²] kcal watts? volts? kw mah`)

/**
 * A unit of measure at the end of a heading, as in `Length (cm)` and `Volume in ml`. The units `in`, `L`, `V` and `W`
 * count only in brackets, because `Goods in` and `Size L` aren't measurements.
 */
export const measurementPatterns = [
  new RegExp(`(?:^|[\\s_,/([-])(?:(?:in|en|em) )?${longUnit}\\.?[)\\]]?$`, 'i'),
  /[([](?:(?:in|en|em) )?(?:in\.?|[mglLVW"]|°[CF])[)\]]$|\s(?:in|en|em) [mgl]$/,
]

/** The units of weight, volume, and length as single words, abbreviated or spelled out in seven languages. */
const unitWordPattern = new RegExp(
  `^${anyOf(`${longUnit} [gml] kgs grs lt ltrs? mtrs? yds cc lfm kilos? (?:kilo|mill?i)?gram(?:m?[aeio]?s?|men)
    (?:mill?i|mili|centi)?lit(?:er|r[eio])[ns]? (?:mill?i|[cz]enti)?met(?:er|r[eio])[ns]? ounces? pounds? gallons?
    pints? yards?`)}$`,
  'i',
)

/**
 * These units are also parts of the names of places, as in `Mill Yard`, `Pound Lane`, and `Lager G`. A lowercase
 * one, as in `Dose g` and `half pound`, is a unit, unless it's a numbered yard such as `yard 2`.
 */
const placeWordPattern = /^(?:Yard|Pound|Foot|Pint|YARD|POUND|FOOT|PINT|[GML]|CC|[MC][LM]|GR|LT|FT)$/

/** Beside one of these words, a unit is still a unit, as in `g pro Glas` and `net weight g`. */
const unitNeighborPattern = new RegExp(
  `^${anyOf(`in en em per pro par por je al a x each of de di net netto gross brutto approx ca square sq cubic linear
    running us uk weight volume length size contents? gewicht inhalt lange poids peso quantity qty stock menge bestand
    pack bottle jar fabric flasche glas packung`)}$`,
  'i',
)

/** Removes the names of places that have a word like a unit. A heading's first word says what is counted. */
function removePlaceNames(heading: string): string {
  return heading.replaceAll(/[\p{L}\d]+(?: +[\p{L}\d]+)*/gu, (phrase, offset) => {
    const words = phrase.split(/ +/).slice(offset === 0 ? 1 : 0)
    const isName = (word = '') => word !== '' && !unitNeighborPattern.test(word) && !unitWordPattern.test(word)
    const isInPlaceName = (word: string, index: number) =>
      (placeWordPattern.test(word) || (word === 'yard' && /^\d+$/.test(words[index + 1] ?? ''))) &&
      !/^\d/.test(words[index - 1] ?? '') &&
      (isName(words[index - 1]) || isName(words[index + 1]))

    return words.some(isInPlaceName) ? '' : phrase
  })
}

/** Whether a heading has a unit anywhere, as `Quantity (ml)` and `Menge (g pro Glas)` do. */
export function hasUnitOfMeasure(heading: string): boolean {
  const letters = removePlaceNames(heading.normalize('NFKD').replaceAll(/\p{M}/gu, ''))

  // The `l` in `l'unité`, the `g` in `e.g.`, and the `m` in `a.m.`, `u.o.m.`, or `U/M` aren't units.
  const words = letters.match(/(?:\p{L}['’]|e\.(?=g\b)|(?:[apu]\.|u\.o\.|u\/)(?=m\b))?\p{L}+/giu) ?? []
  return measurementPatterns.some(pattern => pattern.test(letters)) || words.some(word => unitWordPattern.test(word))
}
