import t from 'tap'
import { getReplacedNumber, getReplacementReference } from '../src/rules/replacements.ts'

const reference = 'R-1042'

t.test('a replacement names its original, in version 1.8 by its key and its reference', async t => {
  t.equal(getReplacementReference(1042), reference)
  t.equal(getReplacedNumber({ replaces: { order: 1042, items: [] } }), 1042)
  t.equal(getReplacedNumber({ reference, key: 'page-replace-1042-7-a' }), 1042)
  t.equal(getReplacedNumber({ reference, key: '@mara page-replace-1042-a' }), 1042)
  t.equal(getReplacedNumber({ reference, key: 'change', orderKey: 'page-replace-1042-a' }), 1042)
})

t.test('no other key or reference marks a replacement', async t => {
  const keys = [
    undefined,
    'page-1042-a',
    'page-replace-1042',
    'page-replace-7-a',
    'store page-replace-1042-a',
    '@page-replace-1042-a b',
  ]
  for (const key of keys) t.equal(getReplacedNumber({ reference, key }), null, String(key))

  for (const digits of ['0', '9007199254740992', 'NaN']) {
    t.equal(getReplacedNumber({ reference: `R-${digits}`, key: `page-replace-${digits}-a` }), null, digits)
  }
  t.equal(getReplacedNumber({ key: 'page-replace-1042-a' }), null)
})
