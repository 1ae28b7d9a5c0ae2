import t from 'tap'
import { compareWithModel } from '../support/order-model/run.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'

t.test('the shop and its SQL views agree with an independent model', { skip: postgresSkipReason }, async t => {
  const postgres = await ReplicatedPostgresServer.create()
  t.teardown(() => postgres.destroy())

  await compareWithModel(t, { seed: 6, database: postgres })
})
