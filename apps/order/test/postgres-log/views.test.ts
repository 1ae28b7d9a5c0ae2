import t from 'tap'
import { SqlViewManager } from '../../src/postgres-log/database/views.ts'
import { statements } from '../../src/postgres-log/sql/statements.ts'

t.test(
  'the SQL stock table may lag by 200 entries, or 4,000 for the leader, and catches up 1,000 at a time',
  async t => {
    const startIndex = 30
    const listUpdates = async (lag: number, isLeader: boolean) => {
      const updates: number[][] = []
      const session = {
        async query(statement: unknown, range: number[]) {
          if (statement === statements.updateStock) updates.push(range)
          return { rows: [[updates.at(-1)?.[1] ?? startIndex]] }
        },
      }
      const views = new SqlViewManager(t.fail)
      for (let round = 0; round < 3; round++) await views.updateStockTable(session as never, startIndex + lag, isLeader)
      return updates.map(range => range.map(index => index - startIndex))
    }

    t.strictSame([await listUpdates(200, false), await listUpdates(4000, true)], [[], []])
    t.strictSame(await listUpdates(1000 + 201, false), [
      [0, 1000],
      [1000, 1201],
    ])
    t.strictSame(await listUpdates(4001, true), [[0, 1000]])
  },
)
