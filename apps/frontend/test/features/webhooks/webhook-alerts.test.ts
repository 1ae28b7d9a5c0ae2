import t from 'tap'
import { assertShape } from '../../../../../test/support/assert-shape.ts'
import { getWebhookAlerts, webhookGraceMs } from '../../../src/features/webhooks/alerts.ts'

t.test('a webhook has an alert once it keeps failing, which omits the secret part of its URL', async t => {
  const stuck = { position: 1, order: 1, since: 0, attempts: 1, reason: 'answered 500', isStopped: false }
  const url = 'https://user:secret@example.org/secret'

  t.strictSame(getWebhookAlerts([{ url }, { url, stuck }], webhookGraceMs - 1), [])
  assertShape(t, getWebhookAlerts([{ url, stuck: { ...stuck, isStopped: true } }], 0), [{ cause: 'stopped' }])

  assertShape(t, getWebhookAlerts([{ url, stuck }], -webhookGraceMs), [{ cause: 'failing' }], 'the clock was set back')

  const alerts = getWebhookAlerts([{ url, stuck }], webhookGraceMs)
  assertShape(t, alerts, [{ cause: 'failing', subject: 'example.org' }])
  t.notMatch(JSON.stringify(alerts), 'secret')
})
