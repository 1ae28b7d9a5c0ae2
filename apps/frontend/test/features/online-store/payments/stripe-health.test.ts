import type { StoredRecord } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { StripeHealth } from '../../../../src/features/online-store/payments/stripe-health.ts'
import type { ValueRecords } from '../../../../src/features/online-store/storage/shared-value.ts'
import { StripeError } from '../../../../src/features/online-store/stripe/types.ts'

/** Two servers that share their records and their clock. */
function setUp() {
  const clock = { now: 0 }
  const stored = new Map<string, StoredRecord>()
  const records = {
    get: (path: string) => stored.get(path),
    refresh: async () => {},
    write: async (writes: { path: string; value: string }[]) => {
      for (const { path, value } of writes) stored.set(path, { path, value, version: 1 })
    },
  } as unknown as ValueRecords

  const createHealth = () => new StripeHealth(records, () => clock.now)
  return { clock, health: createHealth(), otherServer: createHealth() }
}

t.test('an outage turns buyers away briefly, and has an alert until Stripe responds', async t => {
  const { clock, health } = setUp()
  health.observeResponse('Events: Read', new StripeError(null, '', 'timeout'))
  t.equal(health.isDown, true)

  clock.now = 10_000
  t.equal(health.isDown, false)
  assertShape(t, health.alerts, [{ kind: 'stripe-unreachable', message: /^Stripe isn't responding: timeout\. Check / }])

  health.observeResponse('Checkout Sessions: Read', new StripeError(404, 'resource_missing', 'No such session.'))
  t.strictSame(health.alerts, [])
})

t.test('a 500 has an alert, but turns nobody away', async t => {
  const { health } = setUp()
  health.observeResponse('Events: Read', new StripeError(500, '', 'Oops.'))
  t.strictSame([health.isDown, health.isUnreachable], [false, true])
})

t.test('a missing permission has an alert until the same kind of request works', async t => {
  const { health } = setUp()
  health.observeResponse('Disputes: Read', new StripeError(403, '', 'Forbidden.'))
  health.observeResponse('Events: Read', null)
  assertShape(t, health.alerts, [{ message: /"Disputes: Read"/ }])

  health.observeResponse('Disputes: Read', null)
  t.strictSame(health.alerts, [])
})

t.test('all servers show a rejected checkout since it first happened, and any of them can end it', async t => {
  const { clock, health, otherServer } = setUp()
  for (const now of [1000, 2000]) {
    clock.now = now
    health.observeCheckout(new StripeError(400, '', 'Not activated.'))
    await health.save()
  }
  assertShape(t, otherServer.alerts, [{ kind: 'checkout-rejected', since: /00:00:01/, message: /Not activated\./ }])

  otherServer.observeCheckout(null)
  await otherServer.save()
  t.strictSame(health.alerts, [])
})

t.test('a new API key ends all problems', async t => {
  const { health, otherServer } = setUp()
  health.observeResponse('Events: Read', new StripeError(401, '', 'Invalid API key.'))
  await health.save()

  await health.reset()
  t.strictSame([health.isDown, otherServer.alerts], [false, []])
})

t.test('what the seller is told about each failure, and whether buyers are turned away', async t => {
  const rows: [status: number | null, isDown: boolean, alerts: object[]][] = [
    [null, true, [{ cause: 'outage', message: /^Stripe isn't responding: No\. Check the server's internet/ }]],
    [401, true, [{ cause: 'key-rejected', message: /^Stripe rejects your API key/ }]],
    [403, false, [{ cause: 'permission', subject: 'Events: Read' }]],
    [404, false, []],
    [429, false, []],
    [503, false, [{ cause: 'outage', message: /^Stripe isn't responding \(Stripe says: No\)\. Check/ }]],
  ]

  for (const [status, isDown, alerts] of rows) {
    const { health } = setUp()
    health.observeResponse('Events: Read', new StripeError(status, '', 'No'))
    assertShape(t, health, { isDown, alerts }, `status ${status}`)
  }
})

t.test('buyers are let in again as soon as Stripe responds, or the clock is set back', async t => {
  const { clock, health } = setUp()
  t.strictSame([health.isDown, health.isUnreachable], [false, false])

  clock.now = 60_000
  health.observeResponse('Events: Read', new StripeError(null, '', 'timeout'))
  const isDownAt = (now: number) => {
    clock.now = now
    return health.isDown
  }
  t.strictSame([59_999, 69_999].map(isDownAt), [false, true])

  health.observeResponse('Events: Read', null)
  t.strictSame([health.isDown, health.isUnreachable], [false, false])
})

t.test('a problem that begins while an earlier state is being saved still gets its alert', async t => {
  const { health, otherServer } = setUp()
  health.observeResponse('Events: Read', new StripeError(503, '', 'Oops.'))
  const saving = health.save()
  health.observeResponse('Events: Read', new StripeError(401, '', 'Invalid API key.'))
  await saving

  await health.save()
  assertShape(t, otherServer.alerts, [{ cause: 'key-rejected' }])
})

t.test("a new API key also ends the problems that weren't saved yet", async t => {
  const { health } = setUp()
  health.observeResponse('Events: Read', new StripeError(401, '', 'Invalid API key.'))

  await health.reset()
  t.strictSame(health.alerts, [])
})
