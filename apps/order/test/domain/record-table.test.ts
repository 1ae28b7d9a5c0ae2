import type { RecordChange } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { RecordTable } from '../../src/domain/state/record-table.ts'

const createBody = (id: string) => ({ id, size: 1, hash: 'hash' })

/** Returns a table, and a function that applies the next `records` entry of term 2. */
function createTable() {
  const table = new RecordTable()
  let index = 0

  const apply = (changes: readonly RecordChange[], serial = 0): void => {
    index++
    table.apply({ type: 'records', index, term: 2, serial, changes, at: 0, key: '' })
  }

  return { table, apply }
}

t.test('a record has the index of its last entry as its version, and takes no memory once deleted', async t => {
  const { table, apply } = createTable()
  apply([{ path: 'constructor', value: 'old' }])
  apply([{ path: 'constructor', value: '' }])
  t.strictSame(table.get('constructor'), { path: 'constructor', value: '', version: 2 })
  t.ok(table.totalBytes > 0)

  apply([{ path: 'constructor' }, { path: 'never existed' }])
  t.strictSame([table.get('constructor'), table.totalBytes, table.changedAtIndex], [undefined, 0, 3])
})

t.test('a body is dead only once no later entry can refer to it', async t => {
  const { table, apply } = createTable()
  const findDead = () => ['1-99', '2-9', '2-10', '2-11', '10-1'].filter(id => table.isDeadBody(id))
  t.strictSame(findDead(), [])

  apply([{ path: 'a', body: createBody('2-10') }], 10)
  t.strictSame(findDead(), ['1-99', '2-9'])

  table.apply({ type: 'noop', index: 2, term: 10 })
  t.strictSame(findDead(), ['1-99', '2-9', '2-11'], "the old term's serial doesn't count in the new term")
})

t.test('the table reports each body that becomes live or dead', async t => {
  const { table, apply } = createTable()
  const changes: string[] = []
  table.onBodyChange = (id, isLive) => changes.push(`${id} ${isLive ? 'live' : 'dead'}`)

  apply([{ path: 'a', body: createBody('2-1') }], 1)
  apply([{ path: 'a', body: createBody('2-2') }], 2)
  apply([{ path: 'a', value: 'no body' }], 2)

  t.strictSame(changes, ['2-1 live', '2-1 dead', '2-2 live', '2-2 dead'])
  t.equal(table.liveBodies.size, 0)
})

t.test('a reader gets each changed path once, in its latest state', async t => {
  const { table, apply } = createTable()
  apply(['kept', 'changed', 'deleted'].map(path => ({ path, value: '1' })))
  apply([{ path: 'changed', value: '2' }, { path: 'deleted' }])
  apply([{ path: 'changed', value: '3' }])

  const records = [{ path: 'changed', value: '3', version: 3 }]
  t.strictSame(table.getChangesAfter(1), { isSnapshot: false, records, deletedPaths: ['deleted'] })
  t.strictSame(table.getChangesAfter(3), { isSnapshot: false, records: [], deletedPaths: [] })
  assertShape(t, table.getChangesAfter(0), { isSnapshot: true, records: { length: 2 } })
})

t.test('a reader that has missed forgotten changes gets all records', async t => {
  const { table, apply } = createTable()
  for (let index = 1; index <= 20_000; index++) apply([{ path: `path ${index}`, value: '' }])

  assertShape(t, table.getChangesAfter(9999), { isSnapshot: true, records: { length: 20_000 } })
  assertShape(t, table.getChangesAfter(10_000), { isSnapshot: false, records: { length: 10_000 } })
})
