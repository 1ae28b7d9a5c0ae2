import { BazaarError, type Clock } from '@bazaar/contract'
import t from 'tap'
import { Refunds, type RefundsDeps } from '../src/store/payments/refunds.ts'
import { BackgroundTask } from '../src/tasks/background-task.ts'
import { retryOnConflict } from '../src/tasks/retry-on-conflict.ts'

/** Its timers fire at once, and move it forward. */
function createClock(): Clock {
  let time = 0
  const setTimer = (callback: () => void, delayMs: number) => {
    time += delayMs
    return setImmediate(callback)
  }

  return { now: () => time, setTimer, clearTimer: timer => clearImmediate(timer as NodeJS.Immediate) }
}

t.test('a background task outlives every error, and logs each lasting one once', async t => {
  const warnings: string[] = []
  const task = new BackgroundTask('work', { clock: createClock(), warn: message => warnings.push(message) })
  const [outage, full, bug] = [
    new BazaarError('NO_QUORUM', 'down'),
    new BazaarError('OVERLOADED', 'full'),
    new TypeError('oops'),
  ]
  const errors = [outage, full, full, null, full, bug, bug]

  await task.repeat({ intervalMs: 10, signal: new AbortController().signal, isNeeded: () => errors.length > 0 }, () => {
    const error = errors.shift()
    if (error) throw error
  })

  t.strictSame(warnings, ["couldn't work: full", "couldn't work: full", `couldn't work: ${bug.stack}`])
})

t.test('a task stops when its signal aborts, and says nothing about the errors that this causes', async t => {
  const shutdown = new AbortController()
  let runCount = 0

  await new BackgroundTask('work', { clock: createClock(), warn: t.fail }).repeat(
    { intervalMs: 10, signal: shutdown.signal },
    () => {
      if (++runCount < 3) return

      shutdown.abort()
      throw new Error('the client is closed')
    },
  )

  t.equal(runCount, 3)
})

t.test('a conflict is retried on fresh data, up to a limit, and other errors are not', async t => {
  let refreshCount = 0
  const source = { clock: createClock(), refresh: async () => void refreshCount++ }
  const conflict = new BazaarError('CHANGED', 'someone was faster')

  t.equal(await retryOnConflict(source, async () => (refreshCount < 2 ? Promise.reject(conflict) : 'saved')), 'saved')
  await t.rejects(
    retryOnConflict(source, () => Promise.reject(new BazaarError('INVALID', 'no'))),
    { reason: 'INVALID' },
  )
  t.equal(refreshCount, 2)
  await t.rejects(
    retryOnConflict(source, () => Promise.reject(conflict)),
    { reason: 'OVERLOADED' },
  )
})

t.test("an unexpected error while a refund is sent is logged, and doesn't end the process", async t => {
  const warnings: string[] = []
  const order = { number: 7, payment: { refundRequest: { total: 5 } } }
  const refunds = new Refunds({
    account: { stripe: {} },
    orders: { findWithPayment: async () => order },
    settler: { update: async () => order, settle: () => Promise.reject(new TypeError('oops')) },
    isJobRunner: () => true,
    clock: createClock(),
    warn: (message: string) => warnings.push(message),
  } as unknown as RefundsDeps)

  await t.rejects(refunds.request({ number: 7, total: 5, cancel: false, release: false, by: undefined }), {
    reason: 'PAYMENT_DOWN',
  })
  t.match(warnings, [/^couldn't update order 7: TypeError: oops/])
})
