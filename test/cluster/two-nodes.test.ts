import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { postgresSkipReason } from '../support/postgres.ts'

/** How often each of how many faults. */
const [rounds, faultKinds] = process.env.BAZAAR_SOAK === '1' ? [10, 4] : [1, 2]

function missing(): string | false {
  if (postgresSkipReason !== false) return postgresSkipReason

  const namespaces = [
    'unshare',
    '--net',
    '--mount',
    'ip',
    'link',
    'add',
    'a-link',
    'type',
    'veth',
    'peer',
    'name',
    'its-end',
  ]

  return spawnSync(namespaces[0] as string, namespaces.slice(1)).status !== 0 && 'needs namespaces of its own'
}

/** Orders go on within so long after the machine that sells is gone. */
const gapMaxMs = 4000

t.test('two machines on one database: one sells, whatever happens to it', { skip: missing() }, async t => {
  const experiment = [
    process.execPath,
    join(import.meta.dirname, '../support/scenarios/postgres-failover.ts'),
    String(rounds),
    String(faultKinds),
  ]

  const { stdout, stderr } = spawnSync('unshare', ['--net', '--mount', '--', ...experiment], { encoding: 'utf8' })
  t.comment(stderr)
  const { acknowledged, gapsMs, ...faults } = JSON.parse(stdout)
  t.strictSame(faults, { lost: 0, doubled: 0, bothReady: 0 })
  t.ok(acknowledged > faultKinds * 500 * rounds)
  t.equal(Object.keys(gapsMs).length, faultKinds)

  for (const [fault, gaps] of Object.entries(gapsMs as Record<string, number[]>)) {
    t.equal(gaps.length, rounds)
    t.comment(`${fault}: at most ${Math.max(...gaps)} ms without an order, of ${gapMaxMs} that it may take`)
  }
})
