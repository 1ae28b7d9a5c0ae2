import t from 'tap'
import { matchFiles } from '../src/admin/images/match-files.ts'

const image = { id: 'a', url: '', thumbnailUrl: null, width: 1, height: 1 }

function createListing(id: string, title: string, skus: Record<string, string[]>, imageCount = 0) {
  const variants = Object.entries(skus).map(([name, values]) => ({ name, values }))
  return { id, title, variants, images: Array.from({ length: imageCount }, () => image) }
}

const listings = [
  createListing('old-shirt', 'Tour T-Shirt', { 'TEE-B': ['Black'], 'TEE-W': ['White'] }),
  createListing('cafe', 'Café Crème', { 'LP-01': [] }),
  createListing('hat', 'Große Mütze', { 'LP-1-2': [] }),
  createListing('tea', '抹茶', { 'LP-12': [] }),
  createListing('print', 'Print', { PR: [] }),
  createListing('print-two', 'Print 2', { constructor: [] as string[] }),
  createListing('poster-a', 'Poster', { PA: [] }),
  createListing('poster-b', 'Poster', { PB: [] }, 9),
]

const match = (...names: string[]) =>
  matchFiles(
    names.map(name => ({ name })),
    listings,
  )

t.test('a file matches by SKU, title or ID, whatever its case, accents and suffixes', async t => {
  const expected = {
    'old-shirt': ['tour t-shirt.JPG', 'TourTShirt_back-2 (1).png', 'old-shirt-3.webp', 'tour-t-shirt-black.jpg'],
    cafe: ['cafe-creme.jpg', 'Cafe\u0301 Cre\u0300me(1).jpeg', 'lp01_lifestyle.jpg', 'LP-01-2.jpg', 'lp-01 copy.jpg'],
    hat: ['grosse-muetze.jpg', 'große mutze-rückseite.jpg', 'lp_1_2.jpg'],
    tea: ['抹茶-2.jpg', 'lp12.jpg'],
    print: ['print.jpg', 'print-3.jpg'],
    'print-two': ['print-2.jpg', 'print-2-2.jpg', 'constructor.jpg'],
    'poster-b': ['pb.jpg', 'poster-b.jpg'],
  }

  for (const [id, names] of Object.entries(expected)) {
    for (const name of names) t.equal(match(name).matches[0]?.listing.id, id, name)
  }
})

t.test('files are in natural order, with the front first and the variants last', async t => {
  const names = ['', '_front', '-2', '-10', '_back']
    .map(suffix => `old-shirt${suffix}.jpg`)
    .concat('tee-b.jpg', 'TEE-W.jpg')
  const files = match(...names.toReversed()).matches[0]?.files ?? []

  t.strictSame(
    files.map(({ file }) => file.name),
    names,
  )
  t.strictSame(
    files.flatMap(({ sku }) => sku ?? []),
    ['TEE-B', 'TEE-W'],
  )
})

t.test('a file that matches nothing, matches several products, or finds no room is skipped', async t => {
  const { skipped } = match('IMG_0042.jpg', '.jpg', 'print-of-a-cat.jpg', 'Poster.jpg', 'pb-2.jpg', 'pb.jpg')

  t.strictSame(Object.fromEntries(skipped.map(({ file, reason }) => [file.name, reason])), {
    'IMG_0042.jpg': 'unmatched',
    '.jpg': 'unmatched',
    'print-of-a-cat.jpg': 'unmatched',
    'Poster.jpg': 'ambiguous',
    'pb-2.jpg': 'full',
  })
})
