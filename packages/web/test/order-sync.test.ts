import './fixtures/browser-globals.ts'
import { mock } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { ordersToShip } from '../src/admin/orders/order-cache.ts'
import { syncOrders } from '../src/admin/orders/order-sync.ts'
import { openAdmin } from './fixtures/admin.ts'

mock.timers.enable({ apis: ['setTimeout'] })
Object.assign(document, { hidden: false })

async function passTime(ms: number) {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 100) {
    await setImmediate()
    mock.timers.tick(100)
  }
}

t.test('in a rush, the whole list is loaded at most four times a minute', async t => {
  let index = 0
  let listLoads = 0
  globalThis.fetch = async url => {
    const { pathname, searchParams } = new URL(String(url), location.href)
    if (pathname === '/north/page/changes')
      return Response.json({ data: { index: ++index, history: 0, restores: 1, buyerPages: [] } })
    if (pathname === '/north/events/orders') {
      return Response.json({ data: Array(Number(searchParams.get('limit'))).fill({}), next: index })
    }

    if (searchParams.has('packed')) listLoads++
    return Response.json({ data: ordersToShip.peek(), next: null })
  }

  openAdmin()
  t.teardown(syncOrders())
  await passTime(60_000)

  const reloads = listLoads - 1
  t.ok(reloads >= 2 && reloads <= 4, `${reloads} reloads`)
})

t.test('a restore reloads the page once, and a server that is still reading its log does not', async t => {
  const reload = mock.fn()
  Object.assign(location, { reload })
  openAdmin()

  for (const [restores, reloads] of [
    [1, 0],
    [0, 0],
    [1, 0],
    [2, 1],
  ]) {
    globalThis.fetch = async () => Response.json({ data: { index: 1, history: 0, restores, buyerPages: [] } })
    await passTime(10_000)
    t.equal(reload.mock.callCount(), reloads)
  }
})
