import t from 'tap'
import { chooseTileShape, getTileFit } from '../src/store/tile-shape.ts'

const size = (width: number, height: number) => ({ width, height })
const [portrait, landscape, square] = [size(1200, 1600), size(1600, 1200), size(900, 900)]

t.test('a cover counts for the closest shape', async t => {
  for (const [width, height, shape] of [
    [1067, 1600, '2x3'],
    [900, 1600, '2x3'],
    [3024, 4032, '3x4'],
    [1080, 1350, '4x5'],
    [1000, 950, '1x1'],
    [1600, 1200, '4x3'],
    [1600, 1067, '3x2'],
    [1600, 900, '3x2'],
  ] as const) {
    t.equal(chooseTileShape([size(width, height)]), shape, `${width} × ${height}`)
  }
})

t.test('the most common shape wins, and a tie doesn’t depend on the order', async t => {
  t.equal(chooseTileShape([square, landscape, portrait, landscape]), '4x3')
  t.equal(chooseTileShape([portrait, square]), '1x1')
  t.equal(chooseTileShape([portrait, landscape]), '3x4')
  t.equal(chooseTileShape([landscape, portrait]), '3x4')
})

t.test('missing covers and unknown sizes don’t count', async t => {
  t.equal(chooseTileShape([]), '1x1')
  t.equal(chooseTileShape([null, null, size(0, 0), size(0, 0), portrait]), '3x4')
})

t.test('with whole photos, only one within 3% of the shape is cropped', async t => {
  const fits = [1164, 1166, 1200, 1235, 1237].map(width => getTileFit(size(width, 1600), '3x4', 'whole'))

  t.strictSame(fits, ['tall', 'fill', 'fill', 'fill', 'wide'])
  t.equal(getTileFit(square, '4x3', 'whole'), 'tall')
  t.equal(getTileFit(size(0, 0), '1x1', 'whole'), 'unknown')
})

t.test('with filled tiles, a photo is cropped unless it would lose more than half', async t => {
  const fits = [599, 600, 1600, 2400, 2401].map(width => getTileFit(size(width, 1600), '3x4', 'fill'))

  t.strictSame(fits, ['tall', 'fill', 'fill', 'fill', 'wide'])
  t.equal(getTileFit(size(0, 0), '1x1', 'fill'), 'unknown')
})
