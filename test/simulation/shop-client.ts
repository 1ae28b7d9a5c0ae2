import { BazaarError, type Command, type ErrorReason, type OrderQuery, type Product } from '@bazaar/contract'
import type { ShopOutcome } from '@bazaar/lab'
import type { History } from './history.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

/** Every request ends within the front-end's order deadline plus a second. */
const answerMsMax = 11_000

/** A little more than that, so that a late answer is told from none. */
const patienceMs = 12_000

/** Errors that leave open what became of a request, or may become of it. */
const retryable: ReadonlySet<string> = new Set<ErrorReason>(['NO_QUORUM', 'OVERLOADED'])

export interface ShopClientOptions {
  readonly world: World
  readonly instance: ProcessInstance
  readonly random: Random
  readonly history: History
  readonly frontends: readonly string[]
  /** A request got no answer in time. */
  readonly onTimeout: (frontend: string, sinceMs: number) => void
}

/** A customer's way into the shop: asks any of the front-ends, and keeps in the history what was asked and answered. */
export class ShopClient {
  readonly #options: ShopClientOptions

  constructor(options: ShopClientOptions) {
    this.#options = options
  }

  /** Has the command carried out; null: its fate is open. */
  execute(command: Command): Promise<ShopOutcome | null> {
    return this.#call(command, service => service.submit(command))
  }

  /** Reads orders; null: nobody could say. */
  queryOrders(question: OrderQuery): Promise<ShopOutcome | null> {
    return this.#call(question, service => service.ask(question))
  }

  /** Undefined: nobody could say. */
  async getProduct(name: string, frontend = this.#frontend()): Promise<Product | null | undefined> {
    const { history, world } = this.#options
    const invoked = world.scheduler.now
    const answer = await this.#look(frontend, `${name}?`, async service => ({ product: await service.product(name) }))
    if (answer === undefined) return undefined

    history.lookups.push({ frontend, name, invoked, returned: world.scheduler.now, product: answer.product })
    return answer.product
  }

  /** Looks at all products at once. */
  async listProducts(names: readonly string[]): Promise<void> {
    const { history, world } = this.#options
    const frontend = this.#frontend()
    const invoked = world.scheduler.now
    const answer = await this.#look(frontend, 'all products?', service => service.products())
    if (answer === undefined) return

    const returned = world.scheduler.now
    for (const name of names) {
      const product = answer.find(each => each.name === name) ?? null
      history.lookups.push({ frontend, name, invoked, returned, product })
    }
  }

  /** As `list`, so many at a time; those that are not on a page may be off sale, or on another. */
  async listProductsPaginated(limit: number): Promise<void> {
    const { history, world } = this.#options
    const frontend = this.#frontend()
    let after: string | undefined

    do {
      const invoked = world.scheduler.now
      const page = await this.#look(frontend, `${limit} products after ${after}?`, service =>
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

  #frontend(): string {
    return this.#options.random.pick(this.#options.frontends)
  }

  /** Undefined: nobody could say. No other error has a place in the answer to a look-up. */
  async #look<T>(frontend: string, what: string, ask: (service: Frontend) => Promise<T>): Promise<T | undefined> {
    const answer = await this.#answer(frontend, what, ask)
    if (answer === null) return undefined
    if (!(answer instanceof BazaarError)) return answer
    if (!retryable.has(answer.reason))
      this.#options.world.safetyMonitor.reportViolation(`${frontend} answered ${what} with ${answer}`)

    return undefined
  }

  async #call(
    asked: Command | OrderQuery,
    ask: (service: Frontend) => Promise<ShopOutcome>,
  ): Promise<ShopOutcome | null> {
    const { history, instance } = this.#options
    const frontend = this.#frontend()
    const told = history.beginCall({ client: instance.name, frontend, request: asked })
    const answer = await this.#answer(frontend, JSON.stringify(asked), ask)
    if (answer === null || (answer instanceof BazaarError && retryable.has(answer.reason))) return null

    // Whether a refusal is true, the check of the history says.
    const outcome = answer instanceof BazaarError ? { refused: answer.reason, ...answer.details } : answer
    told(outcome)
    return outcome
  }

  /** The answer, an error of the contract, or null when the connection failed. */
  async #answer<T>(
    frontend: string,
    what: string,
    ask: (service: Frontend) => Promise<T>,
  ): Promise<T | BazaarError | null> {
    const { world, instance, onTimeout } = this.#options
    const since = world.scheduler.now
    const told = (result: string): void => world.trace.log(`${instance.name} at ${frontend}: ${what} → ${result}`)

    try {
      const answer = await world.frontendRpc.call(instance, frontend, patienceMs, ask)
      told(JSON.stringify(answer))
      return answer
    } catch (error) {
      told(String(error))
      return error instanceof BazaarError ? error : null
    } finally {
      if (world.scheduler.now - since > answerMsMax) onTimeout(frontend, since)
    }
  }
}

type Frontend = Parameters<Parameters<World['frontendRpc']['call']>[3]>[0]
