import t from 'tap'
import { adjustAccent, getContrast } from '../src/color.ts'
import { formatTaxNote, type TaxSettings } from '../src/tax-note.ts'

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

t.test('only a seller who chooses it cites § 19 UStG', async t => {
  const format = (settings: Partial<TaxSettings>, language = 'de') =>
    formatTaxNote({ taxNote: null, taxText: 'Zero-rated.', hasVAT: true, stripeTax: null, ...settings }, language)

  t.equal(format({}), 'Alle Preise inkl. MwSt.')
  t.equal(format({ hasVAT: false }), 'Es wird keine Umsatzsteuer berechnet.')
  t.equal(format({ hasVAT: false, stripeTax: 'inclusive' }, 'en'), 'Prices include VAT.')
  t.equal(format({ stripeTax: 'exclusive' }, 'en'), 'Prices don’t include tax.')
  t.match(format({ taxNote: 'small-business-de' }), '§ 19 UStG')
  t.equal(format({ taxNote: 'custom' }), 'Zero-rated.')
  t.equal(format({ taxNote: 'none' }), '')
})
