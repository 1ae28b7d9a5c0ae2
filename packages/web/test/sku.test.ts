import t from 'tap'
import { getDisplayedSku } from '../src/admin/ui/sku.ts'

t.test('a name is shown as the SKU, unless it was made from a title', async t => {
  for (const name of ['MUG-RUST', 'mug_1', 'MUG 01', 'Mu', '4006381333931', 'Vase', 'Blue Vase', 'TS - 001']) {
    t.equal(getDisplayedSku({ name, title: 'Mug - Celadon' }), name)
  }
  for (const name of ['Mug - Celadon', 'Mug - Celadon (2)', 'Mug', 'Speckled Mug - Rust', '花瓶 - 青']) {
    t.equal(getDisplayedSku({ name, title: 'Mug - Celadon' }), '', name)
  }

  t.equal(getDisplayedSku({ name: 'Vase - Blue', title: 'Tall vase' }), 'Vase - Blue')
  t.equal(getDisplayedSku({ name: 'LP' }), '', 'the name is already shown as the title')
  t.equal(getDisplayedSku({ name: 'Vase', title: 'Bowl', sku: 'B-1' }), 'B-1')
})
