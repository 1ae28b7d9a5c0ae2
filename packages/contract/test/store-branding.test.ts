import t from 'tap'
import { adjustAccent, getContrast } from '../src/store/color.ts'
import { followsEuRules } from '../src/store/region.ts'
import { StoreChange } from '../src/store/store-settings.ts'
import { formatTaxNote, type TaxSettings } from '../src/store/tax-note.ts'

t.test('an accent is # and six hex digits, in either case', async t => {
  const pattern = new RegExp(StoreChange.properties.accentColor.anyOf[0].pattern, 'u')
  const valid = ['#b4432a', '#B4432A', '#09afAF']
  const invalid = ['', 'b4432a', '#b43', '#b4432a80', '#g4432a', ' #b4432a', 'red']
  t.strictSame(
    [...valid, ...invalid].filter(color => pattern.test(color)),
    valid,
  )
})

t.test('every accent is readable as text and as a button, in both schemes', async t => {
  t.equal(getContrast('#000000', '#ffffff'), 21)
  t.equal(getContrast('#777777', '#ffffff').toFixed(2), '4.48')

  const levels = ['00', '01', '22', '44', '66', '80', 'aa', 'cc', 'fe', 'ff']
  const colors = levels.flatMap(red => levels.flatMap(green => levels.map(blue => `#${red}${green}${blue}`)))
  const surroundings = { light: ['#ffffff', '#fcfcfb', '#f1f3f0'], dark: ['#111111', '#131516', '#252a2a'] }

  for (const scheme of ['light', 'dark'] as const) {
    const isReadable = (color: string | null) =>
      surroundings[scheme].every(other => getContrast(adjustAccent(color, scheme), other) >= 4.5)
    t.strictSame(
      [null, ...colors].filter(color => !isReadable(color)),
      [],
      scheme,
    )
  }
})

t.test('an accent changes only if it has to, and keeps its hue', async t => {
  t.equal(adjustAccent('#0A6B4F', 'light'), '#0a6b4f')
  t.equal(adjustAccent('#ffff00', 'dark'), '#ffff00')
  t.match(adjustAccent('#ffff00', 'light'), /^#(6\w)\1(?:00)$/)
  t.throws(() => adjustAccent('red; display: none', 'light'), RangeError)
})

const newStore = { taxNote: null, hasVAT: true, stripeTax: null, isTaxChosen: false, euRules: null, currency: 'EUR' }
const format = (settings: Partial<TaxSettings>, language = 'de') =>
  formatTaxNote({ ...newStore, taxText: 'Zero-rated.', ...settings }, language)

t.test('a dollar store says only what its seller chose, and calls it tax', async t => {
  const formatInDollars = (settings: Partial<TaxSettings>) => format({ currency: 'USD', ...settings }, 'en')

  t.equal(formatInDollars({}), '')
  t.equal(formatInDollars({ isTaxChosen: true, hasVAT: false }), '')
  t.equal(formatInDollars({ isTaxChosen: true }), 'Prices include tax.')
  t.equal(formatInDollars({ stripeTax: 'exclusive' }), 'Prices don’t include tax.')
  t.equal(formatInDollars({ taxNote: 'not-charged' }), 'No tax is charged.')
  t.equal(format({ currency: 'GBP', euRules: false }, 'en'), 'Prices include VAT.')
})

t.test("the EU's rules follow the currency and the shipping countries, unless the seller decides", async t => {
  const follows = (currency: string, countries: string[], euRules: boolean | null = null) =>
    followsEuRules({ currency, delivery: [{ countries: [] }, { countries }], euRules })

  t.notOk(follows('USD', ['US', 'CA', 'GB']))
  t.ok(follows('USD', ['US', 'FR']))
  t.ok(follows('USD', ['NO']))
  t.ok(follows('SEK', []))
  t.ok(follows('USD', ['US'], true))
  t.notOk(follows('EUR', ['DE'], false))
})

t.test('only a seller who chooses it cites § 19 UStG', async t => {
  t.equal(format({}), 'Alle Preise inkl. MwSt.')
  t.equal(format({ hasVAT: false }), 'Es wird keine Umsatzsteuer berechnet.')
  t.equal(format({ hasVAT: false, stripeTax: 'inclusive' }, 'en'), 'Prices include VAT.')
  t.equal(format({ stripeTax: 'exclusive' }, 'en'), 'Prices don’t include tax.')
  t.match(format({ taxNote: 'small-business-de' }), '§ 19 UStG')
  t.equal(format({ taxNote: 'custom' }), 'Zero-rated.')
  t.equal(format({ taxNote: 'none' }), '')
})
