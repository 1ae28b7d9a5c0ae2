import t from 'tap'
import { normalizeProductName } from '../src/rules/product-name.ts'

t.test('different ways of typing a name normalize to the same name', async t => {
  const lamps = [
    'Lamp 2',
    ' Lamp 2 ',
    'Lamp\u00a02',
    '\tLamp\u202f2\r\n',
    '\ufeffLamp\u3000\u200b2',
    'La\u00admp 2\u200e',
  ]
  t.strictSame([...new Set(lamps.map(normalizeProductName))], ['Lamp 2'])

  const foxes = [
    'F\u00fcchsin',
    'Fu\u0308chsin',
    'Fu\u200b\u0308chsin',
    'Fu\u0308ch\u200dsin',
    '\u200dF\u00fcchsin\u200c',
  ]
  t.strictSame([...new Set(foxes.map(normalizeProductName))], ['F\u00fcchsin'])
})

t.test('case, double spaces, and meaningful joiners are preserved', async t => {
  const names = ['tux', 'Tux  2', '👩🏽\u200d🚀', '👁️\u200d🗨️', 'می\u200cخواهم', 'क्\u200dष', '½ ㎡ № 5', 'a\tb', '']
  t.strictSame(names.map(normalizeProductName), names)
})

t.test('normalization is idempotent', async t => {
  const parts = ['a', 'u\u0308', '\u0308', ' ', '\u00a0', '\u200b', '\u200d', '\u200c', '🚀', 'ب', '\ufeff', '\u2028']
  const texts = parts.flatMap(one =>
    parts.flatMap(two => parts.flatMap(three => parts.map(four => one + two + three + four))),
  )
  const unstable = texts.filter(text => normalizeProductName(normalizeProductName(text)) !== normalizeProductName(text))
  t.strictSame(unstable, [])
})
