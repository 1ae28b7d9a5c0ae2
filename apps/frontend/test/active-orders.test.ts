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

t.test('a new cart counts at once, only once, and despite a refresh that started before it', async t => {
  const createCart = (number: number) =>
    ({ number, key: '', state: 'held', lines: [{ name: 'JAR', quantity: 1 }] }) as never
  let logged: never[] = []
  let duringQuery = () => active.addCart(createCart(1))
  async function* listActive() {
    duringQuery()
    yield* logged
  }
  const active = new ActiveOrders({ orders: { listActive }, limits: { tickets: [] } } as unknown as ActiveOrdersDeps)
  const countJars = () => active.countReservedUnits().get('JAR')

  await active.refresh()
  t.equal(countJars(), 1)
  active.addCart(createCart(2), 1)
  active.addCart(createCart(2))
  t.equal(countJars(), 1, 'after it was replaced and retried')

  logged = [createCart(2)]
  duringQuery = () => {}
  await active.refresh()
  t.equal(countJars(), 1)
  logged = []
  await active.refresh()
  t.equal(countJars(), undefined)
})
