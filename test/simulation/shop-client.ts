import { BazaarError, type Command, type ErrorReason, type OrderQuery, type Product } from '@bazaar/contract'
import type { ShopOutcome } from '@bazaar/lab'
import type { History } from './history.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

/** Every request must end within the frontend's order deadline plus a second. */
const maxResponseMs = 11_000

/** The client waits a little longer than that, to tell a late response from a missing one. */
const timeoutMs = 12_000

/** The errors that leave a request's outcome unknown. */
const retryableReasons: ReadonlySet<string> = new Set<ErrorReason>(['NO_QUORUM', 'OVERLOADED'])

export interface ShopClientOptions {
  readonly world: World
  readonly instance: ProcessInstance
  readonly random: Random
  readonly history: History
  readonly frontends: readonly string[]
  /** Whether lookups of single products are sent with a token, so that they show the staff-only fields. */
  readonly hasToken: boolean
  /** Called when a request got no response in time. */
  readonly onTimeout: (frontend: string, sinceMs: number) => void
  /** Called when a request failed because the shop was unavailable. */
  readonly onUnavailable: (description: string) => void
}

/** A customer's API client. It calls random frontends, and records the requests and responses in the history. */
export class ShopClient {
  readonly #options: ShopClientOptions

  constructor(options: ShopClientOptions) {
    this.#options = options
  }

  /** Executes a command. Returns null if the outcome is unknown. */
  execute(command: Command): Promise<ShopOutcome | null> {
    return this.#sendAndRecord(command, service => service.submit(command))
  }

  /** Queries orders. Returns null if the shop is unavailable. */
  queryOrders(query: OrderQuery): Promise<ShopOutcome | null> {
    return this.#sendAndRecord(query, service => service.query(query))
  }

  /** Looks up a product. Returns null if it doesn't exist, and undefined if the shop is unavailable. */
  async getProduct(name: string, frontend = this.#pickFrontend()): Promise<Product | null | undefined> {
    const { history, world, hasToken } = this.#options
    const invoked = world.scheduler.now
    const response = await this.#sendLookup(frontend, `${name}?`, async service => ({
      product: await service.product(name, hasToken),
    }))
    if (response === undefined) return undefined

    const { product } = response
    history.lookups.push({ frontend, name, invoked, returned: world.scheduler.now, product, hasToken })
    return product
  }

  /** Looks up all products at once. */
  async listProducts(names: readonly string[]): Promise<void> {
    const { history, world } = this.#options
    const frontend = this.#pickFrontend()
    const invoked = world.scheduler.now
    const response = await this.#sendLookup(frontend, 'all products?', service => service.products())
    if (response === undefined) return

    const returned = world.scheduler.now
    for (const name of names) {
      const product = response.find(candidate => candidate.name === name) ?? null
      history.lookups.push({ frontend, name, invoked, returned, product })
    }
  }

  /** Lists the products page by page. A missing product isn't recorded, because it may be on another page. */
  async listProductsPaginated(limit: number): Promise<void> {
    const { history, world } = this.#options
    const frontend = this.#pickFrontend()
    let after: string | undefined

    do {
      const invoked = world.scheduler.now
      const page = await this.#sendLookup(frontend, `${limit} products after ${after}?`, service =>
        service.page(after, limit),
      )
      if (page === undefined) return

      const returned = world.scheduler.now
      for (const product of page.data) {
        history.lookups.push({ frontend, name: product.name, invoked, returned, product })
      }

      after = page.next ?? undefined
    } while (after !== undefined)
  }

  #pickFrontend(): string {
    return this.#options.random.pick(this.#options.frontends)
  }

  /** Returns undefined if the shop is unavailable. Any other error in response to a lookup is a violation. */
  async #sendLookup<T>(
    frontend: string,
    description: string,
    invoke: (service: Frontend) => Promise<T>,
  ): Promise<T | undefined> {
    const response = await this.#send(frontend, description, invoke)
    if (response === null) return undefined
    if (!(response instanceof BazaarError)) return response
    if (!retryableReasons.has(response.reason)) {
      this.#options.world.safetyMonitor.reportViolation(`${frontend} responded to ${description} with ${response}`)
    }

    return undefined
  }

  async #sendAndRecord(
    request: Command | OrderQuery,
    invoke: (service: Frontend) => Promise<ShopOutcome>,
  ): Promise<ShopOutcome | null> {
    const { history, instance } = this.#options
    const frontend = this.#pickFrontend()
    const recordOutcome = history.beginCall({ client: instance.name, frontend, request })
    const response = await this.#send(frontend, JSON.stringify(request), invoke)
    if (response === null || (response instanceof BazaarError && retryableReasons.has(response.reason))) return null

    // The linearizability check decides later whether a rejection was justified.
    const outcome = response instanceof BazaarError ? { refused: response.reason, ...response.details } : response
    recordOutcome(outcome)
    return outcome
  }

  /** Returns the response, a `BazaarError`, or null if the connection failed. */
  async #send<T>(
    frontend: string,
    description: string,
    invoke: (service: Frontend) => Promise<T>,
  ): Promise<T | BazaarError | null> {
    const { world, instance, onTimeout, onUnavailable } = this.#options
    const startedAt = world.scheduler.now
    const traceResult = (result: string): void =>
      world.trace.log(`${instance.name} at ${frontend}: ${description} → ${result}`)

    try {
      const response = await world.frontendRpc.call(instance, frontend, timeoutMs, invoke)
      traceResult(JSON.stringify(response))
      return response
    } catch (error) {
      traceResult(String(error))
      if (!(error instanceof BazaarError) || retryableReasons.has(error.reason))
        onUnavailable(`${description}: ${error}`)
      return error instanceof BazaarError ? error : null
    } finally {
      if (world.scheduler.now - startedAt > maxResponseMs) onTimeout(frontend, startedAt)
    }
  }
}

type Frontend = Parameters<Parameters<World['frontendRpc']['call']>[3]>[0]
