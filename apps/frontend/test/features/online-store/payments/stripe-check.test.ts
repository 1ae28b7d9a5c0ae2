import t from 'tap'
import {
  maxChecksPerDay,
  newVisitAfterMs,
  StripeCheckSchedule,
} from '../../../../src/features/online-store/payments/stripe-check.ts'

const dayMs = 86_400_000

t.test('the Stripe API key is tested when someone comes to look, a limited number of times', async t => {
  const countChecks = (intervalMs: number) => {
    const schedule = new StripeCheckSchedule()
    const times = Array.from({ length: dayMs / intervalMs }, (_, index) => index * intervalMs)
    return times.filter(time => schedule.observeRequest(time)).length
  }

  t.equal(countChecks(10_000), 1, 'an admin that stays open')
  t.equal(countChecks(newVisitAfterMs), maxChecksPerDay, 'a script')
})
