import { setTimeout as sleep } from 'node:timers/promises'
import { Requester } from '@bazaar/client'
import type { OrderDetails } from '@bazaar/contract'
import type { ShopCall } from '@bazaar/lab'
import { isSoak } from '../soak.ts'
import { waitFor } from '../wait.ts'
import { type ClusterNode, clusterNodes } from './network.ts'

const clientsPerNode = 2

/** The pause after each order, which leaves CPU time for the shop's nine processes. */
const pauseMs = isSoak ? 5 : 150

/** After `stop`, a client gives up on its last order once it has retried this many times. */
const maxRetriesAfterStop = 10

/**
 * Clients that place and read orders on every node and record each call for the linearizability check. A client
 * retries a failed order on the next node.
 */
export class LoadGenerator {
  readonly calls: ShopCall[] = []
  /** The number of each confirmed order, by idempotency key. */
  readonly confirmed = new Map<string, number>()
  readonly #confirmationTimes = new Map(clusterNodes.map(node => [node, [] as number[]]))
  readonly #token: string
  readonly #clients: Promise<void>[]
  #isStopped = false

  constructor(token: string) {
    this.#token = token
    this.#clients = Array.from({ length: clientsPerNode * clusterNodes.length }, (_, client) => this.#runClient(client))
  }

  /** Waits until each of the nodes has confirmed `count` more orders. */
  async waitForOrdersAt(nodes: readonly ClusterNode[], count = 10): Promise<void> {
    const since = performance.now()
    const hasNewOrders = (node: ClusterNode) => (this.#confirmationTimes.get(node)?.at(-count) ?? 0) > since
    await waitFor(`orders on ${nodes.map(({ name }) => name)}`, () => nodes.every(hasNewOrders))
  }

  /** Returns the longest time after `since` that any of the nodes went without confirming an order. */
  getLongestGapMs(nodes: readonly ClusterNode[], since: number): number {
    let longestGapMs = 0

    for (const node of nodes) {
      const times = (this.#confirmationTimes.get(node) ?? []).filter(time => time > since)
      let previousTime = since
      for (const time of times) {
        longestGapMs = Math.max(longestGapMs, time - previousTime)
        previousTime = time
      }
    }

    return Math.round(longestGapMs)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#clients)
  }

  async #runClient(client: number): Promise<void> {
    const requesters = clusterNodes.map(({ url }) => new Requester(url, 1))
    const homeIndex = client % clusterNodes.length
    let latestNumber = 0

    const callAndRecord = async (nodeIndex: number, request: ShopCall['request']): Promise<OrderDetails | null> => {
      const invoked = performance.now()
      const response = await this.#send(requesters[nodeIndex] as Requester, request).catch(() => null)

      const { status, body } = response ?? {}
      const order = status === 200 || status === 201 ? (body as { data: OrderDetails }).data : null
      const hasOutcome = order !== null || status === 404
      const result = hasOutcome
        ? { returned: performance.now(), outcome: { order } }
        : { returned: null, outcome: null }
      this.calls.push({ client: String(client), frontend: String(nodeIndex), request, invoked, ...result })

      return order
    }

    for (let sequence = 0; !this.#isStopped; sequence++) {
      const key = `${client}-${sequence}`
      const lines = [{ name: 'Tux', quantity: getOrderQuantity(key) }]

      for (let attempt = 0; !this.confirmed.has(key); attempt++) {
        if (this.#isStopped && attempt > maxRetriesAfterStop) break

        const nodeIndex = (homeIndex + attempt) % clusterNodes.length
        const order = await callAndRecord(nodeIndex, { type: 'order', key, lines })
        if (order !== null) {
          latestNumber = order.number
          this.confirmed.set(key, order.number)
          this.#confirmationTimes.get(clusterNodes[nodeIndex] as ClusterNode)?.push(performance.now())
        }

        await sleep(pauseMs)
      }

      // Now and then, read an order that another client has just placed or is about to place.
      if (sequence % 4 === 0) await callAndRecord(homeIndex, { number: latestNumber + (sequence % 5), withKey: true })
    }

    await Promise.all(requesters.map(requester => requester.close()))
  }

  #send(requester: Requester, request: ShopCall['request']) {
    const headers = { authorization: `Bearer ${this.#token}` }

    if ('lines' in request) {
      const body = JSON.stringify({ lines: request.lines })
      return requester.send('POST', '/orders', body, { headers: { ...headers, 'idempotency-key': request.key } })
    }

    return requester.send('GET', `/orders/${'number' in request && request.number}`, undefined, { headers })
  }
}

/** Returns how many units the order with this idempotency key buys: one to three, depending on its sequence number. */
export function getOrderQuantity(key: string): number {
  const sequence = Number(key.split('-')[1])
  return 1 + (sequence % 3)
}
