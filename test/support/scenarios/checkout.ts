import { BazaarClient, type FrontendClient } from '@bazaar/client'
import type { Cluster } from '@bazaar/cluster'
import type { BazaarError, Command, OrderDetails } from '@bazaar/contract'
import type { Test } from 'tap'
import type { CheckoutCommand } from '../../../packages/lab/src/workload/checkout-client.ts'
import { createSeededRandom } from '../../../packages/lab/src/workload/seeded-random.ts'
import { waitFor } from '../wait.ts'

/** What came of it: the order, or why there is none. */
export type CommandOutcome = Partial<OrderDetails> & Partial<Pick<BazaarError, 'reason' | 'details'>>

export interface ScenarioDeps {
  readonly cluster: Cluster
  readonly shop: FrontendClient
  /** Has a command carried out for a customer who has a connection of his own. */
  readonly executeCommand: (command: CheckoutCommand) => Promise<CommandOutcome>
  readonly setProduct: (command: Command & { type: 'product' }) => Promise<void>
  readonly createStockedProduct: (name: string, quantity: number) => Promise<void>
  readonly getStock: (name: string) => Promise<number | undefined>
  /** Sends requests, and kills the leader once it alone has written down what they change. */
  readonly killLeaderDuring: <T>(send: () => Promise<T>) => Promise<T>
}

const checkouts = 100

/** What a shop's own checkout goes through, with the leader killed at the worst moment. */
export async function runCheckoutScenarios(t: Test, parts: ScenarioDeps): Promise<void> {
  const { cluster, shop, executeCommand, setProduct, createStockedProduct, getStock, killLeaderDuring } = parts

  await t.test(`${checkouts} checkouts whose messages come twice, late and in any order`, async t => {
    const seed = Number(process.env.SEED ?? Date.now() % 1e9)
    const random = createSeededRandom(seed, 1)
    await createStockedProduct('Cup', checkouts)

    const hold = (at: number): Promise<CommandOutcome> => {
      // Every fifth basket has expired by the time that its messages come.
      const asked = { lines: [{ name: 'Cup', quantity: 1 }], hold: at % 5 === 0 ? 1 : 600, reference: `WEB-${at}` }
      return executeCommand({ type: 'order', key: `WEB-${at}`, ...asked })
    }

    const held = await Promise.all(Array.from({ length: checkouts }, (_, at) => hold(at)))
    await waitFor('every fifth has expired', async () => (await getStock('Cup')) === checkouts / 5)

    /** Who paid, and was not paid back. */
    const charged = new Set<number>()

    /** As docs/payments.md has it. */
    const hear = async (at: number, message: 'paid' | 'failed'): Promise<void> => {
      const state =
        message === 'paid' ? ({ state: 'placed' } as const) : ({ state: 'cancelled', ifState: 'held' } as const)
      const number = held[at]?.number as number
      const { reason } = await executeCommand({ type: 'change', key: `WEB-${at}-${message}`, number, change: state })
      if (message === 'paid' && reason !== undefined) charged.delete(at)
    }

    const messages = held.flatMap((_, at) => {
      const isPaid = at % 4 !== 0
      if (isPaid) charged.add(at)

      // The first card is often refused, and the second one pays.
      const told = [...(isPaid ? (['paid'] as const) : []), ...(at % 2 === 0 ? (['failed'] as const) : [])]
      return [...told, ...told].map(message => ({ at, message, turn: random.next() }))
    })

    messages.sort((one, other) => one.turn - other.turn)
    const half = messages.length / 2
    for (const some of [messages.slice(0, half), messages.slice(half)]) {
      await killLeaderDuring(() => Promise.all(some.map(({ at, message }) => hear(at, message))))
    }

    let placed = 0
    for (const at of held.keys()) {
      const { data } = await shop.orders({ reference: `WEB-${at}` }, cluster.adminToken)
      const isSold = data[0]?.state === 'placed'
      if (data.length !== 1 || isSold !== charged.has(at)) {
        t.fail(`checkout ${at}: ${JSON.stringify(data)}, SEED=${seed}`)
      }

      if (isSold) placed++
    }

    t.ok(placed >= checkouts / 4, `${placed} have what they paid for`)
    await Promise.all(
      held.map(({ number = 0 }, at) => {
        return executeCommand({
          type: 'change',
          key: `WEB-${at}-over`,
          number,
          change: { state: 'cancelled', ifState: 'held' },
        })
      }),
    )
    t.equal(await getStock('Cup'), checkouts - placed)
  })

  await t.test('a hundred tabs of one customer get two tickets', async t => {
    await createStockedProduct('Gala', 50)
    await setProduct({ type: 'product', key: 'gala', name: 'Gala', price: 9.5, perCustomer: 2 })
    const lines = [{ name: 'Gala', quantity: 1 }]
    const tab = (key: string, customer: string) => executeCommand({ type: 'order', key, lines, customer, hold: 600 })
    const answers = await killLeaderDuring(() => {
      return Promise.all(Array.from({ length: 100 }, (_, at) => tab(`tab-${at}`, 'c_481')))
    })
    t.equal(answers.filter(({ state }) => state === 'held').length, 2)

    const refused = { reason: 'CUSTOMER_LIMIT', details: { name: 'Gala', left: 0 } }
    t.match(
      answers.filter(({ state }) => state === undefined),
      Array(98).fill(refused),
    )
    t.equal(await getStock('Gala'), 48)
    t.equal((await tab('other', 'c_482')).state, 'held')
  })

  await t.test('the last unit: who paid too late has his money back, and no goods when it returns', async t => {
    await createStockedProduct('Relic', 1)
    const patient = new BazaarClient(cluster.url, { token: cluster.adminToken, timeoutMs: 60_000 })
    t.teardown(() => patient.close())
    const lines = [{ name: 'Relic', quantity: 1 }]
    const { number: late } = await patient.orderBasket({ lines, hold: 1 })
    await waitFor('the hold has ended', async () => (await getStock('Relic')) === 1)

    const { number: quick } = await patient.orderBasket({ lines })
    t.equal(await killLeaderDuring(() => patient.paid(late, {}, { key: 'relic-1' })), 'refund')

    await patient.changeOrder(quick, { lines: [{ name: 'Relic', returned: 1 }] })
    t.equal(await getStock('Relic'), 1)
    const again = ['relic-1', 'relic-2', 'relic-2'].map(key => patient.paid(late, {}, { key }))
    await cluster.kill('leader')
    t.same(await Promise.all(again), ['refund', 'refund', 'refund'])
    t.equal((await patient.findOrder(late))?.state, 'cancelled')
    t.equal(await getStock('Relic'), 1, 'it is on sale')
    t.equal(await patient.paid(quick), 'placed', 'a late message about the other order changes nothing')
  })

  await t.test('a change that is meant for one version of an order can be repeated, and overtakes nobody', async t => {
    await createStockedProduct('Letter', 1)
    const patient = new BazaarClient(cluster.url, { token: cluster.adminToken, timeoutMs: 60_000 })
    t.teardown(() => patient.close())
    const { number, version } = await patient.orderBasket({ lines: [{ name: 'Letter', quantity: 1 }], packed: false })
    const take = (packer: string) =>
      patient.changeOrder(number, { data: { packer } }, { ifMatch: version, key: `${packer}-${number}` })
    t.match(await killLeaderDuring(() => take('anna')), { data: { packer: 'anna' } })
    await t.rejects(take('ben'), { reason: 'CHANGED' })
    t.match(await take('anna'), { data: { packer: 'anna' } }, 'again, though it has another version by now')
  })
}
