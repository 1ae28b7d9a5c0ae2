import { newestFormat } from '@bazaar/client'
import t from 'tap'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import { formatLeaseMs, SessionFormats } from '../src/postgres-log/session-formats.ts'

t.test('a kept format counts as known only once no leader relies on an earlier announcement', async t => {
  const clock = new FakeClock()
  const session = { isOpen: true, query: async () => {}, queryValue: async () => newestFormat } as never
  const leader = new SessionFormats('order-1', clock, () => newestFormat)
  const keeper = new SessionFormats('order-2', clock, () => 6)
  await leader.readAnnouncements(session)
  await keeper.announce(session)

  await clock.advance(formatLeaseMs - 1)
  t.strictSame([leader.supported, keeper.assumed], [newestFormat, { 'order-2': newestFormat }])
  await clock.advance(1)
  t.strictSame([leader.supported, keeper.assumed], [0, { 'order-2': 6 }])
})
