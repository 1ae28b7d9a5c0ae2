import { storeKeyPrefix } from '@bazaar/contract'
import t from 'tap'
import { ActiveOrders, type ActiveOrdersDeps } from '../../../../src/features/online-store/checkout/active-orders.ts'
import { StoreOrders, type StoreOrdersDeps } from '../../../../src/features/online-store/payments/store-orders.ts'

t.test('the unfinished orders are read again unless there are none and the log is unchanged', async t => {
  const state = { orders: [] as object[], queryCount: 0, isDown: false }
  async function* listActive() {
    state.queryCount++
    if (state.isDown) throw new Error('no leader')
    yield* state.orders
  }
  const orders = { listActive, listReserved: () => [] }
  const active = new ActiveOrders({ orders, limits: { tickets: [] } } as unknown as ActiveOrdersDeps)

  await active.refreshIfChanged(5)
  await active.refreshIfChanged(5)
  t.equal(state.queryCount, 1)

  Object.assign(state, { orders: [{ number: 1, state: 'paid' }], isDown: true })
  await t.rejects(active.refreshIfChanged(6))
  state.isDown = false
  await active.refreshIfChanged(6)
  t.strictSame(active.all, state.orders, 'a failed query is repeated')

  state.orders = []
  await active.refreshIfChanged(6)
  t.strictSame(active.all, [])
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

t.test('reservations from outside the store count, at little cost to an idle or a busy shop', async t => {
  const reserve = (number: number, key: string, quantity = 1) => ({
    number,
    key,
    state: 'held',
    lines: [{ name: 'JAR', quantity }],
  })
  let carts: object[] = []
  let others = [reserve(1, 'register'), reserve(2, 'exchange', -1)]
  const queryCounts = { active: 0, reserved: 0 }
  async function execute({ state }: { state?: string }) {
    queryCounts[state === 'held' ? 'reserved' : 'active']++
    return { orders: state === 'held' ? [...others, ...carts] : carts, next: null }
  }
  const orders = new StoreOrders({ queries: { execute } } as unknown as StoreOrdersDeps)
  const active = new ActiveOrders({ orders, limits: { tickets: [] } } as unknown as ActiveOrdersDeps)
  const countJars = () => active.countReservedUnits().get('JAR')

  await active.refreshIfChanged(1)
  await active.refreshIfChanged(1)
  t.equal(countJars(), 1)
  t.strictSame(queryCounts, { active: 1, reserved: 1 }, 'the shop stays idle')
  t.strictSame([active.all, active.carts], [[], []])

  carts = Array.from({ length: 200 }, (_, index) => reserve(index + 3, storeKeyPrefix + index))
  for (let logIndex = 2; logIndex <= 13; logIndex++) await active.refreshIfChanged(logIndex)
  t.equal(countJars(), carts.length + 1)
  // Of these 12 refreshes, only the first and the eleventh read the reservations.
  t.strictSame(queryCounts, { active: 1 + 12, reserved: 1 + 2 }, 'a flash sale rarely reads its carts twice')

  carts = []
  await active.refreshIfChanged(14)
  t.equal(countJars(), 1)
  others = []
  await active.refreshIfChanged(14)
  t.equal(countJars(), undefined, 'a skipped read is made up for')
})

t.test("each list of the store's orders goes on to the last page, even past an empty one", async t => {
  const pagesByCursor = { 0: { orders: [1, 2], next: 2 }, 2: { orders: [], next: 7 }, 7: { orders: [8], next: null } }
  const queries: object[] = []
  const execute = async query => {
    queries.push(query)
    return pagesByCursor[query.after]
  }
  const orders = new StoreOrders({ queries: { execute } })

  for (const [list, query] of [
    [orders.listActive(), { storeOrders: 'active', since: 0, count: 500 }],
    [orders.listSince(1234), { storeOrders: 'all', since: 1234, count: 500 }],
    [orders.listReserved(), { state: 'held', limit: 500 }],
  ]) {
    t.strictSame(await Array.fromAsync(list), [1, 2, 8])
    t.strictSame(
      queries.splice(0),
      [0, 2, 7].map(after => ({ ...query, after })),
    )
  }
})
