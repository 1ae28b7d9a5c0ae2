import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { BazaarClient } from '@bazaar/client'
import { BazaarError, ConnectionError } from '@bazaar/contract'
import t from 'tap'
import { Random } from '../../../../test/simulation/random.ts'
import { isSoak } from '../../../../test/support/soak.ts'
import { ownerHeaders, ownerToken, setUpFrontend } from '../fixtures/frontend.ts'

const seedCount = isSoak ? 5_000 : 100
const concurrentSeeds = 50
/** No call gets this far, so a seed's outcome doesn't depend on how busy the computer is. */
const callTimeoutMs = 600_000

const faultWeights = {
  none: 5,
  dropRequest: 1,
  dropResponse: 1,
  delayRequest: 2,
  delayResponse: 0.5,
  repeatRequest: 1,
  noQuorum: 1,
  internalError: 0.5,
  rateLimit: 1,
}

const { app, post } = await setUpFrontend(t)

/** A proxy that fails as its seed says, in front of a product whose stock comes and goes. */
class FaultyProxy {
  readonly faults: string[] = []
  /** Resolves when the proxy withholds a response for longer than the caller will wait. */
  readonly hang = Promise.withResolvers<void>()
  /** The stock that the product would have if the client's call had no effect. */
  #expectedStock = 0
  readonly #name: string
  readonly #random: Random
  readonly #delayedRequests: (() => Promise<unknown>)[] = []

  constructor(name: string, random: Random) {
    this.#name = name
    this.#random = random
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { url = '', headers } = request
    const payload = await text(request)
    const reply = (status: number, body: string) => response.writeHead(status).end(body)
    const fail = (error: BazaarError) => reply(error.code, JSON.stringify(error.toBody()))
    const forward = async () => {
      await this.#changeStock(this.#random.pick([-1, 0, 1]))
      return app.inject({ method: 'POST', url, headers: { ...headers, host: 'localhost' }, payload })
    }

    if (this.#random.chance(0.3)) await this.#delayedRequests.shift()?.()
    const fault = this.#random.pickWeighted(faultWeights)
    this.faults.push(fault)

    switch (fault) {
      case 'dropRequest':
        return response.destroy()
      case 'dropResponse':
        await forward()
        return response.destroy()
      case 'delayRequest':
        this.#delayedRequests.push(forward)
        return this.#random.chance(0.5) ? reply(504, 'Gateway Timeout') : response.destroy()
      case 'delayResponse':
        await forward()
        return this.hang.resolve()
      case 'noQuorum':
        this.#delayedRequests.push(forward)
        return fail(new BazaarError('NO_QUORUM', 'no leader'))
      case 'internalError':
        await forward()
        return fail(new BazaarError('INTERNAL', 'failed after saving'))
      case 'rateLimit':
        return fail(new BazaarError('TOO_MANY_REQUESTS', 'slow down'))
      default: {
        // A proxy that repeats a request passes on the last response.
        if (fault === 'repeatRequest') await forward()
        const { statusCode, body } = await forward()
        return reply(statusCode, body)
      }
    }
  }

  /** Delivers the delayed requests to a product with plenty of stock, and returns how many units the call took. */
  async countUnitsTaken(): Promise<number> {
    await this.#changeStock(100)
    for (const forward of this.#delayedRequests) await forward()

    const { data } = (await this.#changeStock(1)).json()
    return this.#expectedStock - data.quantity
  }

  async #changeStock(quantity: number) {
    const response = await post(`/products/${this.#name}/stock`, { quantity }, ownerHeaders)
    if (response.statusCode === 200) this.#expectedStock += quantity
    return response
  }
}

type Outcome = 'success' | 'rejection' | 'unknown'

function toOutcome(error: unknown): Outcome {
  if (!(error instanceof BazaarError || error instanceof ConnectionError)) throw error
  return error.isOutcomeUnknown === false ? 'rejection' : 'unknown'
}

/** Makes one call that takes one unit. */
async function runSeed(seed: number) {
  const name = `P${seed}`
  const random = new Random(seed)
  await app.inject({ method: 'PUT', url: `/products/${name}`, headers: ownerHeaders, payload: { price: 1 } })

  const proxy = new FaultyProxy(name, random)
  const server = createServer((request, response) => proxy.handle(request, response))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const shop = new BazaarClient(url, { token: ownerToken, timeoutMs: callTimeoutMs })

  const call = random.chance(0.5) ? shop.placeOrder({ name, quantity: 1 }) : shop.adjustStock(name, { quantity: -1 })
  const outcome = call.then((): Outcome => 'success', toOutcome)
  await Promise.race([outcome, proxy.hang.promise])
  await shop.close()
  server.close().closeAllConnections()

  return { seed, outcome: await outcome, taken: await proxy.countUnitsTaken(), faults: proxy.faults }
}

t.test(
  'whatever the network does, a success happened exactly once, and an error with a known outcome never',
  async t => {
    const runs: Awaited<ReturnType<typeof runSeed>>[] = []
    while (runs.length < seedCount) {
      const seeds = Array.from({ length: concurrentSeeds }, (_, index) => runs.length + index)
      runs.push(...(await Promise.all(seeds.map(runSeed))))
    }

    const allowedUnits: Record<Outcome, number[]> = { success: [1], rejection: [0], unknown: [0, 1] }
    t.strictSame(
      runs.filter(({ outcome, taken }) => !allowedUnits[outcome].includes(taken)),
      [],
    )
    t.strictSame(
      new Set(runs.map(({ outcome, taken }) => `${outcome} ${taken}`)),
      new Set(['success 1', 'rejection 0', 'unknown 0', 'unknown 1']),
      'the seeds reach every outcome',
    )
  },
)
