import { encodeLogEvent } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../../test/support/postgres.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { readLastEntryId } from '../../../src/postgres-log/database/pick-session.ts'
import { PostgresSession } from '../../../src/postgres-log/database/session.ts'
import { statements } from '../../../src/postgres-log/sql/statements.ts'
import { type DatabaseMember, startMember } from '../../fixtures/postgres-member.ts'

const makePayload = (key: string): string => encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key })

/** Lists the keys of this test's entries on a server, oldest first. */
function readKeys(server: ReplicatedPostgresServer): string[] {
  const lines = server.sql(`SELECT line FROM bazaar_log WHERE line LIKE '%"Tux"%' ORDER BY index`)
  return Array.from(lines.matchAll(/"key":"([^"]*)"/g), match => match[1])
}

/** One replica, whose URL lists a primary and its synchronous standby. */
class Shop {
  primary: ReplicatedPostgresServer
  standby: ReplicatedPostgresServer
  member: DatabaseMember
  readonly #dataDirectory = createTempDirectory()

  /** Both servers get the entry `shared`. Once it restarts, the standby no longer connects to the primary. */
  static async start(t: Test): Promise<Shop> {
    const shop = new Shop()
    shop.primary = await ReplicatedPostgresServer.create()
    shop.standby = await shop.primary.standby()
    t.teardown(async () => {
      await shop.member?.crash()
      for (const server of [shop.primary, shop.standby]) server.destroy()
    })

    await shop.restartReplica()
    await shop.propose('shared')
    shop.standby.sql("ALTER SYSTEM SET primary_conninfo = ''")
    return shop
  }

  async restartReplica(): Promise<void> {
    await this.member?.crash()
    this.member = await startMember(this.primary.getMultiHostUrl(this.standby), this.#dataDirectory, 1)
  }

  /** A replica that gives up entries exits, and the supervisor starts it again. */
  async restartAfterLoss(): Promise<void> {
    const { failures } = this.member
    await waitFor('the replica gives up entries', () => failures[0]?.message.includes('has lost entries') ?? false)
    await this.restartReplica()
  }

  async propose(key: string): Promise<void> {
    await waitFor(`${key} is committed`, () => this.member.log.propose([makePayload(key)]).catch((): null => null))
  }

  async waitForTrouble(pattern: RegExp): Promise<void> {
    await waitFor(`the status matches ${pattern}`, () => pattern.test(this.member.log.status.trouble ?? ''))
  }

  /** Lets the primary confirm writes by itself, or makes it wait for a standby again. */
  setSynchronousStandbys(names: string): void {
    this.primary.sql(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`)
    this.primary.sql('SELECT pg_reload_conf()')
  }

  promoteStandby(): void {
    this.standby.start()
    this.standby.promote()
  }
}

t.test('with two primaries', { skip: postgresSkipReason }, async t => {
  await t.test('a promoted standby wins over an old primary with an unconfirmed entry', async t => {
    const shop = await Shop.start(t)
    const { primary, standby, member } = shop

    // No timer can send a heartbeat between these two lines, so the write that gets stuck is the entry.
    standby.kill()
    await t.rejects(member.log.propose([makePayload('unconfirmed')]))
    await waitFor('the replica reads the unconfirmed entry', () => member.applied.join().includes('"unconfirmed"'))

    shop.promoteStandby()
    await shop.restartAfterLoss()
    await shop.propose('while both run')
    t.strictSame(readKeys(primary), ['shared', 'unconfirmed'])

    primary.kill()
    await shop.propose('afterward')
    t.strictSame(readKeys(standby), ['shared', 'while both run', 'afterward'])
  })

  const readHeartbeats = server => Number(server.sql('SELECT beat FROM bazaar_leader'))
  await t.test('a new leader counts on from the heartbeats of the last, which prove what was confirmed', async t => {
    const shop = await Shop.start(t)
    await shop.member.crash()
    shop.primary.sql('UPDATE bazaar_leader SET beat = 1000000')
    await shop.restartReplica()
    await shop.propose('in the next term')
    t.ok(readHeartbeats(shop.primary) >= 1_000_000)
  })

  const confirmedWrites = {
    'a new term': shop => shop.restartReplica(),
    'two entries': shop => shop.propose('also only on the primary'),
    'two heartbeats': ({ primary }) => {
      const before = readHeartbeats(primary)
      return waitFor('two heartbeats', () => readHeartbeats(primary) >= before + 2)
    },
  }

  for (const [name, confirm] of Object.entries(confirmedWrites)) {
    await t.test(`a stalled primary keeps the shop if it has confirmed ${name} since the standby left`, async t => {
      const shop = await Shop.start(t)
      const { primary, standby } = shop
      shop.setSynchronousStandbys('')
      standby.kill()
      await confirm(shop)
      await shop.propose('only on the primary')

      await shop.member.crash()
      shop.setSynchronousStandbys('another')
      shop.promoteStandby()
      await shop.restartReplica()
      await shop.waitForTrouble(/^the database is waiting for a standby/)

      primary.sql("ALTER SYSTEM SET synchronous_standby_names = ''")
      primary.kill()
      await shop.waitForTrouble(/^the database is an outdated primary/)

      primary.start()
      await shop.propose('afterward')
      t.strictSame(readKeys(primary).slice(-2), ['only on the primary', 'afterward'])
      t.strictSame(readKeys(standby), ['shared'])
    })
  }

  for (const [stopped, kept] of [
    ['primary', 'standby'],
    ['standby', 'primary'],
  ]) {
    await t.test(`with equal logs, a new session waits until the ${stopped} has stopped`, async t => {
      const shop = await Shop.start(t)
      shop.setSynchronousStandbys('')
      shop.standby.kill()
      shop.promoteStandby()
      await confirmedWrites['two heartbeats'](shop)

      await shop.restartReplica()
      await shop.waitForTrouble(/^the database has two primaries .* until one of them stops/)

      // With an invalid setting, PostgreSQL refuses every new session.
      shop[stopped].sql("ALTER ROLE CURRENT_USER SET session_preload_libraries = 'missing'")
      const opening = PostgresSession.open(shop.primary.getMultiHostUrl(shop.standby), 'bazaar records')
      await t.rejects(opening, { code: 'TWO_PRIMARIES' }, "a server that refuses connections hasn't stopped")

      shop[stopped].kill()
      await shop.propose('afterward')
      t.strictSame(readKeys(shop[kept]), ['shared', 'afterward'])
      t.strictSame(shop.member.failures, [])
    })
  }

  await t.test('a synchronous standby that was promoted while the shop was down wins', async t => {
    const shop = await Shop.start(t)
    await shop.member.crash()
    shop.standby.kill()
    shop.promoteStandby()

    await shop.restartReplica()
    await shop.propose('while both run')
    t.strictSame(readKeys(shop.standby), ['shared', 'while both run'])
  })

  await t.test("the leader's stuck heartbeat proves that the entry before it was confirmed", async t => {
    const shop = await Shop.start(t)
    const { primary, standby } = shop
    shop.setSynchronousStandbys('')
    standby.kill()
    await shop.propose('only on the primary')

    await shop.member.crash()
    shop.setSynchronousStandbys('another')
    shop.promoteStandby()

    // The standby lacks only the entry, however many heartbeats the leader has sent around it.
    standby.sql(`UPDATE bazaar_leader SET beat = ${readHeartbeats(primary)}`)

    const open = async (url: string) => {
      const session = await PostgresSession.open(url, 'bazaar order-1')
      t.teardown(() => session.end(new Error('done')))
      return session
    }
    const leader = await open(primary.url)
    const term = primary.sql('SELECT term FROM bazaar_leader')
    t.equal(await leader.queryValue(statements.tryLeaderLock, [term]), true)
    leader.query(statements.heartbeat, [term]).catch(() => {})
    await waitFor('the heartbeat is stuck', () => primary.sql(statements.isWaitingForStandby.text) === 't')

    const { index } = await readLastEntryId(await open(primary.getMultiHostUrl(standby)))
    t.equal(index, Number(standby.sql('SELECT max(index) FROM bazaar_log')) + 1)
  })

  await t.test('a standby that was promoted by mistake is rejected, even if it had the same term', async t => {
    const shop = await Shop.start(t)
    const { primary, standby, member } = shop
    shop.setSynchronousStandbys('')
    standby.kill()
    await shop.propose('only on the primary')

    // Without a replica, no new term can begin before the two servers are compared.
    await member.crash()
    shop.promoteStandby()
    const lastTerm = `SELECT substring(line FROM '"term":([0-9]+)') FROM bazaar_log ORDER BY index DESC LIMIT 1`
    t.equal(standby.sql(lastTerm), primary.sql(lastTerm))
    await shop.restartReplica()
    await shop.propose('after the promotion')

    primary.kill()
    await shop.waitForTrouble(/^the database is an outdated primary .* stop and start every server/)
    t.strictSame(shop.member.failures, [])
    t.strictSame(readKeys(standby), ['shared'])

    await shop.restartReplica()
    await shop.restartAfterLoss()
    await shop.propose('afterward')
    t.strictSame(readKeys(standby), ['shared', 'afterward'], 'the advice works')
  })
})
