import { execFile, execFileSync } from 'node:child_process'
import dns from 'node:dns'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type LookupFunction, Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { createSelfSignedCertificate, opensslSkipReason } from '../../../../../test/support/certificate.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../../test/support/postgres.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { describeDatabaseError } from '../../../src/postgres-log/database/errors.ts'
import { PostgresSession } from '../../../src/postgres-log/database/session.ts'
import { startMember } from '../../fixtures/postgres-member.ts'

const skip = postgresSkipReason || opensslSkipReason
const untrusted = 'DEPTH_ZERO_SELF_SIGNED_CERT'
const wrongName = 'ERR_TLS_CERT_ALTNAME_INVALID'
let server: ReplicatedPostgresServer
let files: { cert: string; otherCert: string; empty: string }

t.before(async () => {
  if (skip) return

  server = await ReplicatedPostgresServer.create()
  const directory = dirname(server.sql('SHOW config_file'))
  const { cert, key } = createSelfSignedCertificate(directory, 'localhost')
  files = { cert, otherCert: createSelfSignedCertificate(directory, 'other').cert, empty: join(directory, 'empty.pem') }
  writeFileSync(files.empty, '')

  execFileSync('chown', ['--reference', directory, cert, key])
  server.configure({ ssl: 'on', ssl_cert_file: cert, ssl_key_file: key })
  server.sql('SELECT pg_reload_conf()')
  await waitFor('encryption is on', () => server.sql('SHOW ssl') === 'on')
})
t.teardown(() => server?.destroy())

type Case = readonly [host: string, query: string, outcome: string]

/** Connects from a new process, because Node.js reads the trusted certificates only once. */
async function assertOutcomes(t: Test, env: NodeJS.ProcessEnv, cases: readonly Case[]): Promise<void> {
  const script = `
    import { PostgresSession } from '${import.meta.resolve('../../../src/postgres-log/database/session.ts')}'
    const statement = { name: 'ssl', text: 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()' }
    for (const url of process.argv.slice(1)) {
      try {
        const session = await PostgresSession.open(url, 'test')
        console.log((await session.queryValue(statement)) ? 'encrypted' : 'plain')
        session.end(new Error('done'))
      } catch (error) {
        console.log(error.code)
      }
    }`
  const urls = cases.map(([host, query]) => `${server.url.replace('127.0.0.1', host)}?${query}`)
  const args = ['--input-type=module', '--eval', script, ...urls]
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } })

  const outcomes = stdout.split('\n')
  const actual = cases.map(([host, query], index) => [host, query, outcomes[index]])
  t.strictSame(actual, cases)
}

/** Makes every name resolve to 127.0.0.1 after a delay. */
function delayLookups(t: Test, delayMs: number): void {
  const lookup: LookupFunction = (_host, _options, done) => {
    const timer = setTimeout(done, delayMs, null, [{ address: '127.0.0.1', family: 4 }])
    t.teardown(() => clearTimeout(timer))
  }
  t.capture(dns, 'lookup', lookup as typeof dns.lookup)
}

/** Changes a setting of the server until the test ends. */
async function changeSetting(t: Test, name: string, value: string): Promise<void> {
  const apply = async (value: string) => {
    server.configure({ [name]: value })
    server.sql('SELECT pg_reload_conf()')
    await waitFor(`${name} is ${value}`, () => server.sql(`SHOW ${name}`) === value)
  }
  const previous = server.sql(`SHOW ${name}`)
  t.teardown(() => apply(previous))
  await apply(value)
}

t.test('a URL without sslmode is encrypted, unless something else chooses a mode', { skip }, async t => {
  await assertOutcomes(t, {}, [
    ['127.0.0.1', 'application_name=shop', 'encrypted'],
    ['localhost', 'sslmode=', 'encrypted'],
    ['localhost', 'sslmode=prefer', 'encrypted'],
    ['localhost', 'sslmode=allow', 'encrypted'],
    ['localhost', 'sslmode=prefer&sslrootcert=system', untrusted],
    ['localhost', 'sslmode=allow&sslrootcert=system', untrusted],
    ['127.0.0.1', 'sslmode=disable', 'plain'],
    ['127.0.0.1', 'ssl=0', 'plain'],
  ])
  await assertOutcomes(t, { PGSSLMODE: 'disable' }, [['127.0.0.1', 'application_name=shop', 'plain']])
  await assertOutcomes(t, { PGSSLMODE: 'prefer' }, [['localhost', 'application_name=shop', 'encrypted']])
  await assertOutcomes(t, { PGSSLMODE: 'verify-full' }, [['localhost', 'application_name=shop', untrusted]])
})

for (const [name, value] of [
  ['ssl', 'off'],
  ['ssl_ecdh_curve', 'secp256k1'],
] as const) {
  t.test(`with ${name} = ${value}, only a URL that prefers TLS connects without it`, { skip }, async t => {
    await changeSetting(t, name, value)
    await assertOutcomes(t, {}, [
      ['127.0.0.1', 'application_name=shop', 'plain'],
      ['127.0.0.1', 'sslmode=prefer', 'plain'],
      ['127.0.0.1', 'sslmode=allow', 'plain'],
      ['127.0.0.1', `sslmode=prefer&sslrootcert=${files.cert}`, 'plain'],
    ])
    await t.rejects(PostgresSession.open(`${server.url}?sslmode=no-verify`, 'test'))
  })
}

t.test('only a rule against TLS leads to a plain connection, and a wrong password does not', { skip }, async t => {
  server.sql("CREATE ROLE plain LOGIN; CREATE ROLE guarded LOGIN PASSWORD 'right'")
  const rules = [
    'hostssl all plain all reject',
    'hostssl all guarded all scram-sha-256',
    'hostnossl all unknown all reject',
  ]
  const path = server.sql('SHOW hba_file')
  writeFileSync(path, [...rules, readFileSync(path, 'utf8')].join('\n'))
  // Once the server shows the new setting, it has read the rules too.
  await changeSetting(t, 'work_mem', '5MB')

  await assertOutcomes(t, {}, [
    ['127.0.0.1', 'user=plain', 'plain'],
    ['127.0.0.1', 'user=guarded&password=wrong', '28P01'],
  ])
  await t.rejects(PostgresSession.open(`${server.url}?user=unknown`, 'test'), { message: /"unknown" does not exist/ })
})

t.test('with a root certificate file, only verify-ca and prefer skip the host name', { skip }, t =>
  assertOutcomes(t, {}, [
    ['127.0.0.1', `sslmode=verify-ca&sslrootcert=${files.cert}`, 'encrypted'],
    ['localhost', `sslmode=verify-ca&sslrootcert=${files.otherCert}`, untrusted],
    ['localhost', `sslmode=verify-full&sslrootcert=${files.cert}`, 'encrypted'],
    ['127.0.0.1', `sslmode=verify-full&sslrootcert=${files.cert}`, wrongName],
    ['127.0.0.1', `sslmode=verify-ca&sslmode=verify-full&sslrootcert=${files.cert}`, wrongName],
    ['127.0.0.1', `sslmode=require&sslrootcert=${files.cert}`, wrongName],
    ['127.0.0.1', `sslmode=prefer&sslrootcert=${files.cert}`, 'encrypted'],
    ['127.0.0.1', `sslrootcert=${files.cert}`, wrongName],
    ['localhost', 'sslmode=require', untrusted],
    ['127.0.0.1', 'sslmode=no-verify', 'encrypted'],
    ['127.0.0.1', 'sslmode=require&uselibpqcompat=true', 'encrypted'],
    ['127.0.0.1', `sslmode=disable&sslrootcert=${files.cert}`, 'plain'],
  ]),
)

t.test(
  'prefer and allow check a root certificate file, and never go on without TLS if that fails',
  { skip },
  async t => {
    for (const mode of ['prefer', 'allow']) {
      await assertOutcomes(t, {}, [
        ['127.0.0.1', `sslmode=${mode}&sslrootcert=${files.cert}`, 'encrypted'],
        ['localhost', `sslmode=${mode}&sslrootcert=${files.otherCert}`, untrusted],
        ['localhost', `sslmode=${mode}&sslrootcert=${files.empty}`, untrusted],
        ['localhost', `sslmode=${mode}&sslrootcert=`, 'encrypted'],
      ])
    }
    await assertOutcomes(t, { PGSSLMODE: 'prefer' }, [['localhost', `sslrootcert=${files.otherCert}`, untrusted]])
  },
)

t.test('without a root certificate, verify-ca checks the host name', { skip }, t =>
  assertOutcomes(t, { NODE_EXTRA_CA_CERTS: files.cert }, [
    ['localhost', 'sslmode=verify-ca', 'encrypted'],
    ['127.0.0.1', 'sslmode=verify-ca', wrongName],
    ['localhost', `sslmode=verify-ca&sslrootcert=${files.empty}`, 'encrypted'],
    ['127.0.0.1', `sslmode=verify-ca&sslrootcert=${files.empty}`, wrongName],
  ]),
)

t.test('sslrootcert=system uses the trusted certificates, and always means verify-full', { skip }, async t => {
  const modes = ['verify-full', 'verify-ca', 'require', 'no-verify', 'disable', 'require&uselibpqcompat=true']
  const queries = ['sslrootcert=system', ...modes.map(mode => `sslrootcert=system&sslmode=${mode}`)]
  const getCases = (host: string, outcome: string) => queries.map((query): Case => [host, query, outcome])

  await assertOutcomes(t, {}, getCases('localhost', untrusted))
  await assertOutcomes(t, { NODE_EXTRA_CA_CERTS: files.cert }, [
    ...getCases('localhost', 'encrypted'),
    ...getCases('127.0.0.1', wrongName),
  ])

  // On other systems, the trusted certificates aren't in a file that a test can replace.
  if (process.platform === 'linux') {
    await assertOutcomes(t, { SSL_CERT_FILE: files.cert }, [['localhost', 'sslrootcert=system', 'encrypted']])
  }
})

for (const [address, query, count] of [
  ['1.2.3.4', '?sslmode=disable', 1],
  ['1.2.3.4', '', 0],
  ['10.0.0.5', '?sslmode=disable', 0],
  ['::1', '?sslmode=disable', 0],
  [undefined, '?sslmode=disable', 0],
] as const) {
  const outcome = count === 1 ? 'warns once' : "doesn't warn"
  t.test(`a replica ${outcome} about encryption for ${address ?? 'a Unix socket'}${query}`, { skip }, async t => {
    // The connection goes to 127.0.0.1, and only reports the other address.
    t.capture(Socket.prototype, '_getpeername', () => ({ address }))

    const { log, warnings } = await startMember(server.url + query, createTempDirectory(), 1)
    t.teardown(() => log.stop())
    await waitFor('the replica leads', () => log.leadership.isLeader)
    t.equal(warnings.filter(warning => warning.includes("isn't encrypted")).length, count)
  })
}

t.test('a session has the system identifier, and works without it if reading it is denied', { skip }, async t => {
  server.sql('CREATE ROLE tenant LOGIN')
  const inspect = async () => {
    const session = await PostgresSession.open(server.url.replace('bazaar@', 'tenant@'), 'test')
    const user = await session.queryValue({ name: 'user', text: 'SELECT current_user' })
    session.end(new Error('done'))
    return [session.systemId, session.timeline, user]
  }
  t.strictSame(await inspect(), [server.sql('SELECT system_identifier FROM pg_control_system()'), 1, 'tenant'])

  server.sql('REVOKE EXECUTE ON FUNCTION pg_control_system FROM PUBLIC')
  t.strictSame(await inspect(), [null, 1, 'tenant'])
})

t.test('a name lookup may take longer than a server may be silent', { skip }, async t => {
  delayLookups(t, 1500)
  const session = await PostgresSession.open(server.url.replace('127.0.0.1', 'slow.test'), 'test')
  t.equal(session.isOpen, true)
  session.end(new Error('done'))
})

t.test("once a primary is found, another server's slow lookup isn't waited for", { skip }, async t => {
  let connections = 0
  const late = createServer(socket => {
    connections++
    socket.destroy()
  })
  await once(late.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => late.close())

  delayLookups(t, 8000)
  const url = server.url.replace('@', `@late.test:${(late.address() as AddressInfo).port},`)
  const session = await PostgresSession.open(url, 'test')
  session.end(new Error('done'))
  t.equal(connections, 0)
})

t.test("a name lookup that hangs doesn't keep a standby from being asked again", { skip }, async t => {
  const primary = await ReplicatedPostgresServer.create()
  t.teardown(() => primary.destroy())
  const standby = await primary.standby()
  t.teardown(() => standby.destroy())

  // This answer would come within the timeout for the whole connection, and lead to the primary.
  delayLookups(t, 9000)
  const url = primary.url.replace('@127.0.0.1', `@127.0.0.1:${standby.port},late.test`)
  await t.rejects(PostgresSession.open(url, 'test'), { message: /read-only standby.*late\.test:\d+: timeout expired/ })
})

t.test("a locked or renamed database isn't called unreachable", { skip }, async t => {
  const describe = () => PostgresSession.open(server.url.replace(/shop$/, 'old'), 'test').catch(describeDatabaseError)

  server.sql('CREATE DATABASE old ALLOW_CONNECTIONS false')
  t.equal(await describe(), "the database is locked and refuses connections: this server's URL may be outdated")

  server.sql('ALTER DATABASE old RENAME TO renamed')
  t.equal(
    await describe(),
    "the database rejected the shop's user or database name: this server's URL may be outdated; run bazaar logs for details",
  )
})

t.test('a silent server is given up on early, whether it has a name or an address', async t => {
  // Hanging up comes before the timeout for the whole connection, and gives another message.
  const silent = createServer(socket => socket.resume().setTimeout(8000, () => socket.destroy()))
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => silent.close())
  delayLookups(t, 0)

  for (const name of ['silent.test', '127.0.0.1']) {
    const host = `${name}:${(silent.address() as AddressInfo).port}`
    await t.rejects(PostgresSession.open(`postgres://shop@${host}/shop`, 'test'), new Error(`${host}: timeout expired`))
  }
})
