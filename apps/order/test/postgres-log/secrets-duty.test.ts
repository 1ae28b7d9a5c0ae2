import t from 'tap'
import { Impairment } from '../../src/log/leader-duty.ts'
import { findPossibleImpairment } from '../../src/postgres-log/log/impairments.ts'
import { SecretsDuty } from '../../src/postgres-log/secrets-duty.ts'

t.test('only a definite answer changes whether the secrets count as locked', async t => {
  const duty = new SecretsDuty()
  const observe = (response: { isLocked?: boolean }) => {
    duty.observe(response)
    return [duty.isWorking(), duty.failure]
  }
  const locked = [false, "this server's ADMIN_TOKEN doesn't unlock the shop's secrets"]

  t.strictSame(observe({}), [false, null])
  t.strictSame(observe({ isLocked: false }), [true, null])
  t.strictSame(observe({ isLocked: true }), locked)
  t.strictSame(observe({}), locked)
  t.strictSame(observe({ isLocked: false }), [false, null], 'the leader may be about to recover too')
  t.strictSame(observe({ isLocked: false }), [true, null])
})

t.test("a server that hasn't read the secrets yet may replace any leader but one that lacks them", async t => {
  const { none, noForwarding, noSecrets } = Impairment
  const duty = new SecretsDuty()
  const findAll = () => [noForwarding, noSecrets].map(leader => findPossibleImpairment([duty], leader))

  t.strictSame(findAll(), [none, noSecrets])
  duty.observe({ isLocked: false })
  t.strictSame(findAll(), [none, none])
  duty.observe({ isLocked: true })
  t.strictSame(findAll(), [noSecrets, noSecrets])
})
