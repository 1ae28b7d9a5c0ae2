import { bazaarVersion } from '@bazaar/contract'
import t from 'tap'
import { formatApplicationName, parseApplicationName } from '../../src/postgres-log/sql/session-name.ts'

t.test('a session name keeps both ends that older releases look for, and fits 63 bytes', async t => {
  for (const [host, shown] of [
    ['web-1.example', /^web-1\.example$/],
    ['bazaar-7d9f8b6c5d-x2k4p', /^bazaar-7d9f8b6c5d-x2k4p$/],
    ['ip-10-0-0-11.eu-central-1.compute.internal', /^ip-10-0-0-11$/],
    ['a-very-long-release-name-bazaar-7d9f8b6c5d-x2k4p', /^a-very-long[\w-]*~6c5d-x2k4p$/],
    ["Jörg's Mac reads format 1", /^J_rg_s_Mac/],
    ['', /^_$/],
  ] as const) {
    const name = formatApplicationName('order-2', 5, host)
    t.match(name, /^bazaar order-2 \S+ \S+ reads format 5$/)
    t.ok(Buffer.byteLength(name) <= 63, name)

    const parsed = parseApplicationName(name)
    t.hasStrict(parsed, { replicaNumber: '2', version: bazaarVersion })
    t.match(parsed.host, shown)
  }
})

t.test("older releases' names have no version or host, and other sessions are no replicas", async t => {
  for (const name of ['bazaar order-3', 'bazaar order-3 reads format 9', 'Supavisor - bazaar order-3 reads format 3']) {
    t.strictSame(parseApplicationName(name), { replicaNumber: '3', version: null, host: null })
  }
  t.equal(parseApplicationName('bazaar records'), null)
})
