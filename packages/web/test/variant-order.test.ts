import t from 'tap'
import { sortVariants } from '../src/admin/ui/variant-order.ts'

const toSkus = (...names: string[]) => names.map(name => ({ name }))

t.test("variants follow their product's order, and other SKUs keep their places", async t => {
  const tee = { variants: toSkus('S', 'M', 'L', 'XL') }
  const listingsBySku = new Map(tee.variants.map(({ name }) => [name, tee]))

  t.strictSame(
    sortVariants(toSkus('Cap', 'L', 'M', 'Mug', 'S'), listingsBySku as never),
    toSkus('Cap', 'S', 'M', 'L', 'Mug'),
  )
})
