import t from 'tap'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../../test/support/postgres.ts'
import { PostgresSession } from '../../../src/postgres-log/database/session.ts'
import { joinServerList, ServerList } from '../../../src/postgres-log/log/server-list.ts'
import { createSchemaSql } from '../../../src/postgres-log/sql/schema.ts'
import { statements } from '../../../src/postgres-log/sql/statements.ts'

t.test("the list has each of this shop's servers once, and no other shop's", { skip: postgresSkipReason }, async t => {
  const database = await ReplicatedPostgresServer.create()
  const sessions: PostgresSession[] = []
  t.teardown(() => {
    for (const session of sessions) session.end(new Error('the test has ended'))
    database.destroy()
  })

  for (const user of ['band', 'merch']) {
    database.sql(`CREATE ROLE ${user} LOGIN; CREATE SCHEMA ${user} AUTHORIZATION ${user}`)
    database.sql(`SET ROLE ${user}; ${createSchemaSql} UPDATE bazaar_leader SET term = 7, place = 'web-9:/data'`)
  }
  database.sql('CREATE ROLE band_2 LOGIN IN ROLE band; ALTER ROLE band_2 SET search_path = band')

  const connect = async (user: string, name: string, hostId?: string) => {
    const session = await PostgresSession.open(
      database.url.replace('bazaar@', `${user}@`),
      `bazaar ${name} reads format 9`,
    )
    sessions.push(session)
    if (hostId !== undefined) await joinServerList(session, hostId)
    return session
  }

  const own = await connect('band', 'order-1 1.4.0 web-10', 'web-10:/data')
  await connect('band', 'order-1 1.10.0 web-9', 'web-9:/data')
  const leader = await connect('band_2', 'order-2 1.4.0 web-9', 'web-9:/data')
  await leader.query(statements.tryLeaderLock, [7])
  await connect('band', 'order-1 1.4.0 web-10', 'web-10:/second-data')

  // A replica's extra session for building an index.
  await (await connect('band', 'order-1 1.4.0 web-11', 'web-11:/data')).query(statements.tryNamedLock, ['index'])

  // These belong to other shops.
  await (await connect('merch', 'order-1 1.4.0 web-10', 'web-10:/merch')).query(statements.tryLeaderLock, [7])
  await connect('bazaar', 'order-1 1.4.0 web-10')

  const list = async () => (await new ServerList().read(own)).map(server => Object.values(server).join(' '))
  const servers = await list()
  t.equal(servers[0], 'web-9 1.4.0 true false')
  t.strictSame(servers.slice(1).sort(), ['web-10 1.4.0 false false', 'web-10 1.4.0 false true'])
})
