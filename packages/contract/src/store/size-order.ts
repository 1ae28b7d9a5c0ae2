/** The same on every server, whatever its locale. It puts 9 before 10. */
const collator = new Intl.Collator('en', { numeric: true })

/** English and German words for sizes, and the letters that they stand for. */
const sizeWords: readonly (readonly [RegExp, string])[] = [
  [/extra/g, 'x'],
  [/small|klein/, 's'],
  [/medium|mittel/, 'm'],
  [/large|groß|gross/, 'l'],
]

/** Each unit in grams, milliliters, or millimeters. */
const unitFactors = new Map(
  Object.entries({ mg: 0.001, g: 1, kg: 1000, oz: 28.35, lb: 453.6, ml: 1, cl: 10, l: 1000, mm: 1, cm: 10, m: 1000 }),
)

/** Sorts clothing sizes first (XS, S, Medium, 2XL), then amounts (250 g, 1 kg), and then the rest alphabetically. */
export function compareOptionValues(a: string, b: string): number {
  return (
    compareRanks(getClothingRank(a), getClothingRank(b)) ||
    compareRanks(getAmount(a), getAmount(b)) ||
    collator.compare(a, b)
  )
}

export function isClothingSize(value: string): boolean {
  return getClothingRank(value) !== null
}

export function isSizeValue(value: string): boolean {
  return isClothingSize(value) || getAmount(value) !== null
}

function compareRanks(a: number | null, b: number | null): number {
  if (a !== null && b !== null) return a - b
  return Number(a === null) - Number(b === null)
}

/** Returns how many steps a size is from M: -2 for XS, 1 for Large, 3 for 2XL. */
function getClothingRank(value: string): number | null {
  const compact = value.toLowerCase().replace(/[\s-]/g, '')
  const letters = sizeWords.reduce((text, [word, letter]) => text.replace(word, letter), compact)
  if (letters === 'm') return 0

  const [, multiplier, xPrefix = '', letter] = /^(?:(\d)x|(x*))([sl])$/.exec(letters) ?? []
  if (letter === undefined) return null

  const steps = 1 + (Number(multiplier) || xPrefix.length)
  return letter === 's' ? -steps : steps
}

/** Reads `42`, `0,5 l`, or `1.000 g`. Three digits after the separator are thousands, unless a 0 precedes it. */
function getAmount(value: string): number | null {
  const [, whole, fraction = '', unit = ''] = /^(\d+)(?:[.,](\d+))? ?([a-z]*)$/.exec(value.toLowerCase()) ?? []
  const factor = unit === '' ? 1 : unitFactors.get(unit)
  if (whole === undefined || factor === undefined) return null

  const hasThousands = fraction.length === 3 && whole !== '0' && factor <= 1
  return Number(hasThousands ? whole + fraction : `${whole}.${fraction}`) * factor
}
