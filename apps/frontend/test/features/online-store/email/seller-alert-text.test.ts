import type { Alert } from '@bazaar/contract'
import t from 'tap'
import { describeAlertToSeller } from '../../../../src/features/online-store/email/templates/seller-alert-text.ts'
import { createAlertsEmail } from '../../../../src/features/online-store/email/templates/seller-emails.ts'

const common = { order: 34, amount: 42, since: '2027-01-01T00:00:00Z', message: 'For programs.' }
const deadline = '2027-01-09T23:30:00Z'
const describe = (alert: Pick<Alert, 'kind'> & Partial<Alert>) =>
  describeAlertToSeller({ ...common, ...alert }, { currency: 'EUR', timeZone: 'Europe/Berlin' })

t.test("a deadline is a day in the shop's time zone", async t => {
  t.match(describe({ kind: 'withdrawal', cause: 'shipped', deadline }), 'Refund €42.00 by January 10, 2027.')
  t.match(describe({ kind: 'dispute', deadline }), 'Respond in Stripe by January 10, 2027')
})

t.test("Stripe's codes are put into words or left out", async t => {
  t.match(describe({ kind: 'refund-failed', detail: 'expired_or_canceled_card' }), /€42.00 for order #34.*has expired/)
  t.notMatch(describe({ kind: 'refund-failed', detail: 'new_code' }), 'new_code')
  t.notMatch(describe({ kind: 'dispute', detail: 'fraudulent' }), /fraudulent|undefined/)
})

t.test('an email lists 50 alerts, and counts the rest', async t => {
  const alerts = Array.from({ length: 51 }, (_, index) => ({ ...common, kind: 'dispute', order: index + 1 }))
  const createEmail = (count: number) => createAlertsEmail(alerts.slice(0, count), { currency: 'EUR', timeZone: 'UTC' })
  const { heading, blocks } = createEmail(51)

  t.equal(heading, '51 things need your attention')
  t.equal(blocks[49].title, 'Payment disputed (#50)')
  t.strictSame(blocks[50], { type: 'paragraph', text: 'And 1 more.' })
  t.strictSame(createEmail(50).blocks, blocks.toSpliced(50, 1))
})

t.test("an amount in forints isn't rounded", async t => {
  const alert: Alert = { ...common, kind: 'dispute', amount: 4241.5 }
  t.match(describeAlertToSeller(alert, { currency: 'HUF', timeZone: 'UTC' }), 'disputed HUF\u00a04,241.50 of')
})
