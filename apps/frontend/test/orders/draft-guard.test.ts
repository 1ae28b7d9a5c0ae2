import t from 'tap'
import { DraftGuard } from '../../src/orders/routes/draft-guard.ts'

/** A shop with the public product `MUG-1`, whose title is `Mug`, and with one draft. */
function createGuard() {
  const drafts = new Set(['CAP-1'])
  const execute = async ({ skuOf }) => (['MUG-1', 'Mug'].includes(skuOf) ? 'MUG-1' : null)
  return { drafts, guard: new DraftGuard({ drafts, cache: new Map(), queries: { execute } }) }
}

t.test('a SKU needs only one lookup, until it becomes a draft', async t => {
  const { drafts, guard } = createGuard()
  t.equal(guard.isKnownToBePublic('MUG-1'), false)

  await guard.assertPublic('MUG-1', 'first')
  t.equal(guard.isKnownToBePublic('MUG-1'), true)

  drafts.add('MUG-1')
  t.equal(guard.isKnownToBePublic('MUG-1'), false)
})

t.test("a title is looked up every time, so it can't order a product that has since become a draft", async t => {
  const { drafts, guard } = createGuard()
  await guard.assertPublic('Mug', 'first')

  drafts.add('MUG-1')
  t.equal(guard.isKnownToBePublic('Mug'), false)
  await t.rejects(guard.assertPublic('Mug', 'second'), { reason: 'PRODUCT_NOT_FOUND' })
})
