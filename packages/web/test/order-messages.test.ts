import './fixtures/browser-globals.ts'
import t from 'tap'
import { previewMessage, sendMessage } from '../src/admin/orders/model/messages.ts'
import { createFailure, mockApi } from './fixtures/api.ts'
import { showTab } from './fixtures/timers.ts'

const numbers = Array.from({ length: 150 }, (_, index) => index + 1)
const skip = (...skipped: object[]) => ({ data: { skipped } })

t.test('a message goes to each order once, 50 at a time', async t => {
  const skipped = [
    { order: 3, reason: 'erased' },
    { order: 60, reason: 'erased' },
  ]
  const { requests } = mockApi(skip(skipped[0]), skip(skipped[1]), skip())

  t.strictSame(await sendMessage('Delayed', [...numbers, 1]), { sentCount: 148, skipped })
  t.strictSame(
    requests,
    [0, 50, 100].map(start => ['POST /page/messages', { text: 'Delayed', orders: numbers.slice(start, start + 50) }]),
  )
})

t.test('a message whose response was lost is repeated, and counts as sent', async t => {
  const wait = showTab(t)
  mockApi(createFailure('UNAVAILABLE', {}, 503), skip({ order: 1, reason: 'duplicate' }))
  const sending = sendMessage('Delayed', [1])
  await wait(1)
  t.strictSame(await sending, { sentCount: 1, skipped: [] })
})

t.test('a preview sends nothing, and shows the first email of any batch', async t => {
  const previews = [{}, { email: 'first' }, { email: 'second' }]
  const { requests } = mockApi(...previews.map(preview => ({ data: { skipped: [], preview } })))

  const { preview } = await previewMessage('Delayed', numbers, new AbortController().signal)
  t.strictSame([preview, requests.map(([, body]) => body.preview)], [previews[1], [true, true, true]])
})

t.test('an outdated preview stops after its current batch', async t => {
  const controller = new AbortController()
  const { requests } = mockApi(skip(), skip(), skip())
  const previewing = previewMessage('Delayed', numbers, controller.signal)
  controller.abort()
  await previewing
  t.equal(requests.length, 1)
})
