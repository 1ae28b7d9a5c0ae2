import { BazaarError } from '@bazaar/contract'
import t from 'tap'
import { ReadinessLog } from '../../src/cluster/readiness-log.ts'

function observe(causes: (string | null)[], headers = {}): string[] {
  const lines: string[] = []
  const log = { info: line => lines.push(line), warn: (_, line) => lines.push(line) }
  const readiness = new ReadinessLog()
  for (const cause of causes) readiness.observe(cause && new BazaarError('NO_QUORUM', cause), { log, headers })
  return lines
}

t.test('each outage is logged once per cause, and so is its end', async t => {
  t.strictSame(observe([null, 'no leader', 'no leader', 'no database', 'no leader', null, null, 'no leader']), [
    'this server is not ready: no leader',
    'this server is not ready: no database',
    'this server is now ready',
    'this server is not ready: no leader',
  ])
  t.equal(observe(Array.from({ length: 30 }, (_, index) => `cause ${index}`)).length, 10)
})

t.test("the supervisor's checks of a starting shop aren't logged", async t => {
  const lines = observe(['starting', null, 'no leader'], { 'x-request-id': 'readiness-probe' })
  t.strictSame(lines, ['this server is not ready: no leader'])
})
