import { setTimeout as sleep } from 'node:timers/promises'
import { Requester } from '@bazaar/client'
import type { OrderDetails } from '@bazaar/contract'
import type { ShopCall } from '@bazaar/lab'
import { waitFor } from '../wait.ts'
import { type ClusterNode, clusterNodes } from './network.ts'

const perMachine = 2

/** The rest after each order, so that the test leaves the processors to the nine processes of the shop. */
const restMs = process.env.BAZAAR_SOAK === '1' ? 5 : 150

/** Customers at all machines, who order and read orders, and note every call. Each repeats a failed order at the next machine. */
export class LoadGenerator {
  readonly calls: ShopCall[] = []
  /** The number of each confirmed order, by its key. */
  readonly confirmed = new Map<string, number>()
  /** For each machine, when it confirmed an order. */
  readonly #times = new Map(clusterNodes.map(machine => [machine, [] as number[]]))
  readonly #shopping: Promise<void>[]
  #isOver = false

  constructor(token: string) {
    this.#shopping = Array.from({ length: perMachine * clusterNodes.length }, (_, client) => this.#shop(client, token))
  }

  /** Waits until each of these machines has confirmed some more orders. */
  async waitForOrdersAt(serving: readonly ClusterNode[], orders = 10): Promise<void> {
    const since = performance.now()
    const isServing = (machine: ClusterNode) => (this.#times.get(machine)?.at(-orders) ?? 0) > since
    await waitFor(`orders at ${serving.map(({ name }) => name)}`, () => serving.every(isServing))
  }

  /** The longest time since `since` in which one of these machines has confirmed no order, in ms. */
  getLongestGapMs(serving: readonly ClusterNode[], since: number): number {
    const pauses = serving.flatMap(machine => {
      const times = [since, ...(this.#times.get(machine) ?? []).filter(time => time > since)]
      return times.slice(1).map((time, at) => time - (times[at] as number))
    })

    return Math.round(pauses.reduce((longest, pause) => Math.max(longest, pause), 0))
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await Promise.all(this.#shopping)
  }

  async #shop(client: number, token: string): Promise<void> {
    const requesters = clusterNodes.map(({ url }) => new Requester(url, 1))

    const call = async (at: number, asked: ShopCall['request']): Promise<OrderDetails | null> => {
      const requester = requesters[at] as Requester
      const headers = { authorization: `Bearer ${token}` }
      const invoked = performance.now()
      const request =
        'lines' in asked
          ? requester.send('POST', '/orders', JSON.stringify({ lines: asked.lines }), {
              headers: { ...headers, 'idempotency-key': asked.key },
            })
          : requester.send('GET', `/orders/${'number' in asked && asked.number}`, undefined, { headers })

      const { status = 0, body } = (await request.catch(() => null)) ?? {}
      const order = status === 200 || status === 201 ? (body as { data: OrderDetails }).data : null
      const isAnswered = order !== null || status === 404
      const end = isAnswered ? { returned: performance.now(), outcome: { order } } : { returned: null, outcome: null }
      this.calls.push({ client: String(client), frontend: String(at), request: asked, invoked, ...end })

      return order
    }

    const home = client % clusterNodes.length
    for (let count = 0, newest = 0; !this.#isOver; count++) {
      const asked = {
        type: 'order' as const,
        key: `${client}-${count}`,
        lines: [{ name: 'Tux', quantity: 1 + (count % 3) }],
      }

      for (let tries = 0; !this.confirmed.has(asked.key) && !(this.#isOver && tries > 10); tries++) {
        const at = (home + tries) % clusterNodes.length
        const order = await call(at, asked)
        if (order !== null) {
          newest = order.number
          this.confirmed.set(asked.key, newest)
          this.#times.get(clusterNodes[at] as ClusterNode)?.push(performance.now())
        }

        await sleep(restMs)
      }

      // Reads an order that another customer has just placed, or is about to place.
      if (count % 4 === 0) await call(home, { number: newest + (count % 5), withKey: true })
    }

    await Promise.all(requesters.map(requester => requester.close()))
  }
}
