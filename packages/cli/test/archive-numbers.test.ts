import { mkdirSync } from 'node:fs'
import t from 'tap'
import { TestRestore } from './restore-fixture.ts'

const { saveNextNumbers } = await import('../src/restore/next-number-file.ts')
const { resolveRestoreSource } = await import('../src/restore/restore-source.ts')
const { streamBackup } = await import('../src/restore/restore-stream.ts')

/** Archives a shop with order 1, in a data directory where an earlier restore has continued at these numbers. */
async function archive(saved: { nextOrder: number; position: number }) {
  const shop = new TestRestore()
  shop.addOrder(1)
  mkdirSync(shop.data, { recursive: true })
  await saveNextNumbers(shop.data, saved)

  const file = await shop.writeBackup()
  const source = await resolveRestoreSource(file)
  const request = { purpose: 'archive', source, nextOrder: null, archive: { since: '2020-01-01', file } }
  const { nextOrder, position } = await streamBackup(request, shop.data, { writeBody() {}, writeLog() {} }, null)
  return { nextOrder, millionsOfEventIds: Math.floor(position / 1e6) }
}

t.test('an archive skips few numbers if the shop has all that were issued', async t => {
  t.strictSame(await archive({ nextOrder: 2, position: 1 }), { nextOrder: 101, millionsOfEventIds: 1 })
})

t.test('an archive skips past an order number that the shop lacks', async t => {
  t.strictSame(await archive({ nextOrder: 5001, position: 0 }), { nextOrder: 6001, millionsOfEventIds: 1000 })
})

t.test('an archive skips past an event ID that the shop lacks', async t => {
  t.strictSame(await archive({ nextOrder: 2, position: 3e9 }), { nextOrder: 1101, millionsOfEventIds: 4000 })
})
