import t from 'tap'
import { createReplacementKey, getReplacedOrderNumber, getReplacementReference } from '../src/api/replacements.ts'

t.test("a replacement's key and reference name the original order", async t => {
  t.equal(createReplacementKey(1042, '7-a'), 'page-replace-1042-7-a')
  t.equal(getReplacementReference(1042), 'R-1042')
  t.equal(getReplacedOrderNumber('page-replace-1042-7-a'), 1042)
  t.equal(getReplacedOrderNumber('@mara page-replace-1042-a'), 1042)
})

t.test('no other key marks a replacement', async t => {
  const keys = [
    null,
    undefined,
    'page-1042-a',
    'page-replace-1042',
    'page-replace-0-a',
    'page-replace-9007199254740993-a',
    'store page-replace-1042-a',
    '@page-replace-1042-a b',
  ]
  for (const key of keys) t.equal(getReplacedOrderNumber(key), null, String(key))
})
