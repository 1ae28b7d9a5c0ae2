import t from 'tap'
import { ActiveOrders, type ActiveOrdersDeps } from '../src/store/checkout/active-orders.ts'

t.test('the unfinished orders are read again unless there are none and the log is unchanged', async t => {
  const state = { orders: [] as object[], queryCount: 0, isDown: false }
  async function* listActive() {
    state.queryCount++
    if (state.isDown) throw new Error('no leader')
    yield* state.orders
  }
  const active = new ActiveOrders({ orders: { listActive }, limits: { tickets: [] } } as unknown as ActiveOrdersDeps)

  await active.refreshIfChanged(5)
  await active.refreshIfChanged(5)
  t.equal(state.queryCount, 1)

  Object.assign(state, { orders: [{ number: 1, state: 'paid' }], isDown: true })
  await t.rejects(active.refreshIfChanged(6))
  state.isDown = false
  await active.refreshIfChanged(6)
  t.same(active.all, state.orders, 'a failed query is repeated')

  state.orders = []
  await active.refreshIfChanged(6)
  t.same(active.all, [])
})
