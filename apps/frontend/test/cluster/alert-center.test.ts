import type { Alert } from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { AlertCenter, alertSourceTimeoutMs, maxAlertReadMs } from '../../src/cluster/alert-center.ts'
import { createAlert } from '../fixtures/alerts.ts'

t.test('the nearest deadline comes first, then money, then the servers', async t => {
  const center = new AlertCenter({ clock: new ManualClock(), warn: t.fail })
  const dispute = createAlert('dispute', { deadline: '2027-03-10T00:00:00.000Z' })
  const withdrawal = createAlert('withdrawal', { deadline: '2027-03-15T00:00:00.000Z' })
  center.addSource(() => [createAlert('backup-missing'), withdrawal])
  center.addSource(async () => [createAlert('refund-failed'), dispute])

  const kinds = (await center.list()).map(({ kind }) => kind)
  t.strictSame(kinds, ['dispute', 'withdrawal', 'refund-failed', 'backup-missing'])
})

t.test('a source that hangs or fails keeps its last alerts, and delays the list only once', async t => {
  const clock = new ManualClock()
  const warnings: string[] = []
  const center = new AlertCenter({ clock, warn: message => warnings.push(message) })
  let read = async () => [createAlert('dispute')]
  center.addSource(() => read())
  await center.list()

  let fail = (_error: Error) => {}
  let hangingReads = 0
  read = () => {
    hangingReads++
    return new Promise((_resolve, reject) => {
      fail = reject
    })
  }
  center.addSource(() => [createAlert('replica-down')])

  const listing = center.list()
  await clock.advance(alertSourceTimeoutMs)
  assertShape(t, await listing, [{ kind: 'dispute' }, { kind: 'replica-down' }])
  t.equal((await center.list()).length, 2, 'the clock stands still, so this list did not wait')
  t.equal(hangingReads, 1)

  fail(new Error('no quorum'))
  await clock.advance(0)
  assertShape(t, warnings, [/no quorum/])
  t.equal(center.latest.length, 2)

  read = async () => []
  assertShape(t, await center.list(), { length: 1, 0: { kind: 'replica-down' } })
})

t.test('a read that never ends is logged and replaced, and its late result is ignored', async t => {
  const clock = new ManualClock()
  const warnings: string[] = []
  const center = new AlertCenter({ clock, warn: message => warnings.push(message) })
  const hung = Promise.withResolvers<Alert[]>()
  const results = [[createAlert('dispute')], hung.promise, [createAlert('withdrawal')]]
  center.addSource(() => results.shift() ?? [])
  await center.list()

  const listing = center.list()
  await clock.advance(maxAlertReadMs)
  assertShape(t, await listing, [{ kind: 'dispute' }])
  assertShape(t, warnings, [/didn't respond/])
  assertShape(t, await center.list(), [{ kind: 'withdrawal' }])

  hung.resolve([createAlert('dispute')])
  await clock.advance(0)
  assertShape(t, center.latest, [{ kind: 'withdrawal' }])
})
