import { BazaarError } from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { createBoundedRefresh } from '../../src/records/bounded-refresh.ts'

t.test('a refresh that hangs delays only the first requests, and only briefly', async t => {
  const clock = new ManualClock()
  const outage = Promise.withResolvers<void>()
  let calls = 0
  const refresh = createBoundedRefresh(clock, async () => {
    if (++calls === 1) await outage.promise
  })
  const results: boolean[] = []
  const request = () => void refresh().then(result => results.push(result))

  request()
  request()
  await clock.advance(1000)
  t.strictSame(results, [])
  await clock.advance(1000)
  t.strictSame(results, [false, false])

  request()
  await clock.advance(1)
  t.strictSame(results, [false, false, false])

  outage.reject(new BazaarError('NO_QUORUM', 'no database'))
  await clock.advance(1)
  t.equal(await refresh(), true)
  t.equal(calls, 2)
})
