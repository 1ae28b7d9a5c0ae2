import './fixtures/browser-globals.ts'
import t from 'tap'
import { BulkRun } from '../src/admin/state/bulk-run.ts'
import { ApiRequestError } from '../src/shared/api.ts'

t.test('a bulk change goes on after a failure, unless the remaining requests would fail too', async t => {
  for (const [reason, status, isFatal] of [
    ['CHANGED', 412, false],
    ['UNREACHABLE', 0, true],
    ['PAYMENT_DOWN', 0, true],
    ['UNAUTHORIZED', 401, true],
    ['FORBIDDEN', 403, true],
  ] as const) {
    const error = new ApiRequestError(reason, '', {}, status)
    const succeed = t.captureFn(async () => {})
    const run = new BulkRun<number>()
    await run.attempt([1], succeed)
    await run.attempt([2, 3], () => Promise.reject(error))
    await run.attempt([4], succeed)

    const outcome = [[...run.failures.keys()], succeed.calls.length, run.fatalError]
    t.strictSame(outcome, isFatal ? [[2, 3, 4], 1, error] : [[2, 3], 2, null], reason)
  }
})
