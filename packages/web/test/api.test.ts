import './fixtures/browser-globals.ts'
import t from 'tap'
import { describeOutcome } from '../src/admin/ui/error-messages.ts'
import { apiGet, catchApiError, delay, requestOnce, requestWithRetry } from '../src/shared/api.ts'
import { subscribeToEvents } from '../src/shared/event-stream.ts'
import { createFailure, mockApi, mockSlowDownload } from './fixtures/api.ts'
import { showTab } from './fixtures/timers.ts'

const saveNote = (options = {}) => requestWithRetry('PUT', '/orders/7/note', { body: { text: 'a' }, ...options })
const proxyError = () => new Response('Bad Gateway', { status: 502 })

t.test("a write that may have been applied isn't repeated, and isn't reported as unsaved", async t => {
  for (const response of [proxyError(), createFailure('NO_QUORUM', {}, 503), createFailure('INTERNAL', {}, 500)]) {
    const { requests } = mockApi(response, {})
    const error = await catchApiError(saveNote)
    t.equal(requests.length, 1)
    t.equal(error && describeOutcome(error), 'Before you try again, check whether it was saved.')
  }
})

t.test("any write is repeated while the server doesn't process it, and its rejection is then final", async t => {
  const unprocessed = [createFailure('TOO_MANY_REQUESTS', {}, 429), createFailure('UPGRADING', {}, 503)]
  mockApi(...unprocessed, new Response('Slow down', { status: 429 }), createFailure('WRONG_STATE'))
  const error = await catchApiError(saveNote)
  t.equal(error && describeOutcome(error), 'Nothing was changed.')
})

t.test('a write with a key, or one that is safe to repeat, is repeated, but no rejection is final', async t => {
  for (const options of [{ idempotencyKey: 'key' }, { isRepeatable: true }]) {
    mockApi(proxyError(), createFailure('OUT_OF_STOCK'))
    await t.rejects(saveNote(options), { reason: 'OUT_OF_STOCK', isOutcomeUnknown: true })
  }
})

t.test('a read is repeated, and its rejection is final', async t => {
  mockApi(proxyError(), createFailure('ORDER_NOT_FOUND', {}, 404))
  await t.rejects(apiGet('/orders/7'), { reason: 'ORDER_NOT_FOUND', isOutcomeUnknown: false })
})

t.test('a download times out only when it stops making progress', async t => {
  const wait = showTab(t)
  const slow = mockSlowDownload()
  const reading = requestOnce('GET', '/products')
  for (const byte of Buffer.from('["Чашка"]')) {
    await slow.send(Buffer.of(byte))
    await wait(14)
  }
  await slow.close()
  t.strictSame(await reading, ['Чашка'])

  const stalled = mockSlowDownload()
  const failing = requestOnce('GET', '/products')
  await stalled.send('[')
  await wait(15)
  t.hasStrict(await failing, { reason: 'UNREACHABLE' })
})

t.test("an event stream's silence counts only after the current state has loaded", async t => {
  const wait = showTab(t)
  mockSlowDownload()
  let closeCount = 0
  const unsubscribe = subscribeToEvents('/events', {
    onOpen: () => delay(60_000),
    onEvent() {},
    onClose: () => closeCount++,
  })

  await wait(84)
  t.equal(closeCount, 0)
  await wait(1)
  t.equal(closeCount, 1)
  unsubscribe()
})
