import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { recordPaths, systemClock } from '@bazaar/contract'
import { updateLocalWebhooks } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { flushPromises, ManualClock } from '../../../../../packages/contract/test/manual-clock.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { WebhookDispatcher } from '../../../src/features/webhooks/dispatcher.ts'
import { SharedState } from '../../../src/records/shared-state.ts'
import { FakeRecordLog } from '../../fixtures/store-servers.ts'

const changes = [1, 2, 3].map(position => ({
  entry: { type: 'order', index: position },
  event: { number: position, position, updatedAt: new Date(position * 1000).toISOString() },
}))

/** Starts a job runner whose receiver has accepted the first of three events, and has yet to respond to the second. */
async function startDelivering(t: Test) {
  const responses: ServerResponse[] = []
  const receiver = createServer((_request, response) => {
    if (responses.push(response.setHeader('connection', 'close')) === 1) response.end()
  })
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void receiver.close().closeAllConnections())

  const dataDirectory = createTempDirectory()
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
  await updateLocalWebhooks(dataDirectory, ({ webhooks }) =>
    webhooks.push({ id: 'a', edition: 'a', url, secret: 'whsec_a2V5', mayBeInside: true, addedAt: 1, after: 0 }),
  )

  const log = new FakeRecordLog()
  const warnings: string[] = []
  const common = { dataDirectory, warn: (message: string) => warnings.push(message) }
  const shared = new SharedState({
    ...common,
    clock: systemClock,
    replicas: new Map([['order-1', { records: log }]]),
    localReplicaNames: ['order-1'],
    leader: { find: async () => 'order-1', watch: (_: string, response: unknown) => response, partitionError: null },
    getOwnerToken: () => 'the-owner-token',
    hasIntegrations: async () => true,
  } as never)

  const clock = new ManualClock()
  const [shutdown, shutdownDeadline] = [new AbortController(), new AbortController()]
  const dispatcher = new WebhookDispatcher({
    ...common,
    clock,
    shutdownDeadline,
    shared: {
      ...shared,
      isLoaded: true,
      jobs: { isActive: true, run: (job, signal) => job(signal) },
    },
    positions: { toIndex: (position: number) => position },
    orderEvents: { readAfter: () => [{ changes }] },
  } as never)

  const getSharedPosition = () => JSON.parse(log.records.get(`${recordPaths.webhookProgress}a`)?.value ?? '{}').after
  const running = [shared.run(log.index, async () => {}, shutdown.signal)]
  await shared.whenLoaded(shutdown.signal)
  running.push(dispatcher.share(shutdown.signal))
  await waitFor('the webhook to be shared', () => getSharedPosition() === 0)
  dispatcher.deliver(shutdown.signal)
  await waitFor('the second event', () => responses.length === 2)

  shutdown.abort()
  await Promise.all(running)
  return { dispatcher, log, clock, shutdownDeadline, responses, warnings, getSharedPosition }
}

t.test('a stop waits for the delivery in flight, begins no other, and shares the position', async t => {
  const { dispatcher, responses, warnings, getSharedPosition } = await startDelivering(t)
  t.equal(getSharedPosition(), 0)

  const stopping = dispatcher.stop()
  await waitFor('the first event to be shared', () => getSharedPosition() === 1)
  responses[1]?.end()
  await stopping
  t.strictSame([getSharedPosition(), responses.length, warnings], [2, 2, []])
})

t.test('a receiver that hangs delays a stop by one second, and its event is left to the next server', async t => {
  const { dispatcher, clock, responses, warnings, getSharedPosition } = await startDelivering(t)
  const closed = once(responses[1] as ServerResponse, 'close')

  await Promise.all([dispatcher.stop(), closed, clock.advance(1000)])
  t.strictSame([getSharedPosition(), warnings], [1, []])
})

t.test("a stop shares its position even if another server's write gets in first", async t => {
  const { dispatcher, log, clock, warnings, getSharedPosition } = await startDelivering(t)
  await log.write('', [{ path: `${recordPaths.webhookProgress}a`, value: '{"after":0}' }])

  await Promise.all([dispatcher.stop(), clock.advance(1000)])
  t.strictSame([log.rejectedCount, getSharedPosition(), warnings], [1, 1, []])
})

t.test("a stop that can't share the position says so, and ends a second after the shutdown's deadline", async t => {
  const warning = "couldn't share the webhooks before stopping, so another server may repeat events"

  const rejected = await startDelivering(t)
  rejected.log.maxEntries = 0
  await rejected.dispatcher.stop()
  t.strictSame(rejected.warnings, [`${warning}: rejected`])

  const { dispatcher, log, clock, shutdownDeadline, warnings } = await startDelivering(t)
  log.beforeNextWrite = () => new Promise(() => {})
  const stopping = dispatcher.stop()
  await clock.advance(3500)
  shutdownDeadline.abort()
  await flushPromises()
  await clock.advance(999)
  t.strictSame(warnings, [])

  await Promise.all([stopping, clock.advance(1)])
  t.strictSame(warnings, [`${warning}: it took too long`])
})
