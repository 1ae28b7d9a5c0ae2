import t from 'tap'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

t.test('the logs tell who died, who was elected, and when the old leader had caught up', async t => {
  const shop = new TestShop(t)
  await shop.up()
  const oldLeader = await shop.waitForLeader()
  await shop.runOrThrow('kill', 'leader')
  await shop.requestOrThrow('POST', '/orders', { name: 'Tux', quantity: 1 }, { 'x-request-id': 'an-order' })
  const newLeader = await shop.waitForLeader()
  await waitFor('the old leader has caught up', () => /SIGKILL.*caught up/s.test(shop.readLog(oldLeader)))

  const logs = await shop.runOrThrow('logs')
  const line = (name: string, message: string) => `"name":"${name}","msg":"${message}`
  const inOrder = (...lines: string[]) => new RegExp(lines.join('.*'), 's')
  const lastLines = [
    line(oldLeader, 'started on'),
    line(oldLeader, `follows ${newLeader}`),
    line(oldLeader, 'caught up'),
  ]
  t.match(logs, inOrder(line(oldLeader, 'was elected'), line(oldLeader, 'was killed by SIGKILL'), ...lastLines))
  t.match(logs, inOrder(line(newLeader, `lost the connection to ${oldLeader}`), line(newLeader, 'was elected')))
  t.match(logs, inOrder('SIGKILL', line(newLeader, `connected to ${oldLeader}`)))
  const withoutSlowRequests = logs.replaceAll(/.*slow request.*/g, '')
  t.notMatch(
    withoutSlowRequests,
    /an-order|\/ready|not ready/,
    'quick requests and the probes of a start are not logged',
  )

  await t.test('a 503 is logged with its request ID and duration, and a failing /ready only once', async t => {
    for (const name of ['order-1', 'order-2']) await shop.runOrThrow('kill', name, '--hold')
    for (let count = 0; count < 3; count++) t.equal((await fetch(`${shop.url}/ready`)).status, 503)
    const response = await fetch(`${shop.url}/orders/1`)

    const request = `"requestId":"${response.headers.get('x-request-id')}","method":"GET"`
    const slowLine = `${request},"route":"/orders/:number","status":503,"durationMs":`
    await waitFor('the duration is logged', () => shop.readLog('frontend-1').includes(slowLine))

    const log = shop.readLog('frontend-1')
    t.match(log, `${request},"url":"/orders/1","status":503,"reason":"NO_QUORUM"`)
    t.equal(log.match(/order-1 is down, order-2 is down"/g)?.length, 1)
  })
})

t.test('the owner sets the level', async t => {
  const shop = new TestShop(t)
  await shop.up('--replicas', '1', '--log-level', 'warn')
  await shop.runOrThrow('down')
  t.equal(shop.readLog('order-1'), '')

  await shop.up('--replicas', '1', '--log-level', 'debug')
  await shop.request('GET', '/orders?search=Ada', undefined, { 'x-request-id': 'a-search' })
  await waitFor('the request is logged', () => shop.readLog('frontend-1').includes('a-search'))
  t.match(shop.readLog('frontend-1'), '"requestId":"a-search","method":"GET","url":"/orders?search=…","status":200')
})
