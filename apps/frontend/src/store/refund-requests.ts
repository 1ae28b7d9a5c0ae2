import { randomUUID } from 'node:crypto'
import {
  BazaarError,
  type Clock,
  type LoggedOrder,
  recordPaths,
  rethrowUnexpected,
  type StoredRecord,
  sleep,
} from '@bazaar/contract'
import type { SharedState } from '../records/shared-state.ts'
import type { StoreOrders } from './orders.ts'
import type { Payments } from './payments.ts'

/** How long a request waits for the job runner. It covers an election and a slow response from Stripe. */
const resultTimeoutMs = 30_000

/** Nobody waits for a request this old, so it's deleted. The margin allows for servers whose clocks differ. */
const maxRequestAgeMs = 10 * 60_000

/** How often the job runner looks for requests that it couldn't finish, or that nobody collected. */
const sweepIntervalMs = 5000

/** The most requests that wait on one server. Refunds are made by hand, so more than this means a stuck runner. */
const maxWaitingRequests = 100

/** The value of a request's record. If the refund has failed, the record's body is the error. */
interface RefundRequest {
  readonly number: number
  readonly total: number
  readonly cancel: boolean
  readonly requestedAt: number
  readonly isDone?: true
}

export interface RefundRequestsDeps {
  readonly shared: SharedState
  readonly orders: Pick<StoreOrders, 'find'>
  readonly payments: Pick<Payments, 'giveBack'>
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/** Passes refunds to the job runner. Two servers that each refunded the rest of a total would refund too much. */
export class RefundRequests {
  readonly #deps: RefundRequestsDeps
  readonly #pathsInProgress = new Set<string>()
  #waitingCount = 0

  constructor(deps: RefundRequestsDeps) {
    this.#deps = deps
  }

  /** Refunds an order until its refunds add up to `total`, so a retry is safe. With `cancel`, also cancels it. */
  async refund(number: number, total: number, cancel: boolean): Promise<LoggedOrder> {
    const { shared, payments } = this.#deps

    if (shared.pause.isPaused) {
      throw new BazaarError('STORE_CLOSED', 'this shop is a paused copy; confirm it in the admin before you refund')
    }
    if (shared.jobs.isActive) return payments.giveBack(number, total, cancel)

    await this.#findOrder(number)
    if (this.#waitingCount >= maxWaitingRequests) {
      throw new BazaarError('OVERLOADED', `${maxWaitingRequests} refunds are already waiting; try again`)
    }

    this.#waitingCount++
    await this.#submit({ number, total, cancel, requestedAt: Date.now() }).finally(() => this.#waitingCount--)
    return this.#findOrder(number)
  }

  /** The job runner's side: makes the requested refunds until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { shared, clock } = this.#deps
    const { records } = shared
    const unsubscribe = records.subscribe(recordPaths.refundRequests, paths => {
      for (const path of paths) void this.#start(path)
    })

    while (!signal.aborted) {
      for (const { path } of records.list(recordPaths.refundRequests)) void this.#start(path)
      await sleep(clock, sweepIntervalMs, signal)
    }

    unsubscribe()
  }

  async #findOrder(number: number): Promise<LoggedOrder> {
    const order = await this.#deps.orders.find(number)
    if (order !== null) return order
    throw new BazaarError('ORDER_NOT_FOUND', `${number}: no order that was paid in the store has this number`)
  }

  async #submit(request: RefundRequest): Promise<void> {
    const { records } = this.#deps.shared
    const path = recordPaths.refundRequests + randomUUID()
    const version = await records.write([{ path, value: JSON.stringify(request) }])

    try {
      await this.#waitForResult(path, version)
      const failure = await records.readBody(path)
      if (failure !== null) {
        const { reason, message } = JSON.parse(failure.bytes.toString())
        throw new BazaarError(reason, message)
      }
    } finally {
      // If this fails, the job runner deletes the record later.
      records.write([{ path }]).catch(rethrowUnexpected)
    }
  }

  async #waitForResult(path: string, requestVersion: number): Promise<void> {
    const { shared, clock } = this.#deps
    const { records } = shared

    const changed = new AbortController()
    const unsubscribe = records.subscribe(path, () => changed.abort())
    if (records.get(path)?.version === requestVersion) await sleep(clock, resultTimeoutMs, changed.signal)
    unsubscribe()

    const record = records.get(path)
    if (record !== undefined && parseRequest(record).isDone) return
    throw new BazaarError('PAYMENT_DOWN', "the refund wasn't confirmed in time; try again with the same total")
  }

  async #start(path: string): Promise<void> {
    const { shared, warn } = this.#deps
    const record = shared.records.get(path)
    if (record === undefined || this.#pathsInProgress.has(path)) return

    this.#pathsInProgress.add(path)
    try {
      await this.#process(record)
    } catch (error) {
      const isWithdrawn = error instanceof BazaarError && error.reason === 'CHANGED'
      if (!isWithdrawn) warn(`couldn't process a refund request: ${(error as Error).message}`)
    } finally {
      this.#pathsInProgress.delete(path)
    }
  }

  async #process(record: StoredRecord): Promise<void> {
    const { shared, payments } = this.#deps
    const { path, version: ifVersion } = record
    const request = parseRequest(record)

    if (Date.now() - request.requestedAt > maxRequestAgeMs) {
      await shared.records.write([{ path, ifVersion }])
      return
    }
    if (request.isDone) return

    // Stripe's messages can quote a part of the API key, so an error goes into the body, which is erased.
    let body: Buffer | undefined
    try {
      await payments.giveBack(request.number, request.total, request.cancel)
    } catch (error) {
      // The next job runner takes over the request.
      if (!shared.jobs.isActive) return

      const reason = error instanceof BazaarError ? error.reason : 'PAYMENT_DOWN'
      body = Buffer.from(JSON.stringify({ reason, message: (error as Error).message }))
    }

    await shared.records.write([{ path, value: JSON.stringify({ ...request, isDone: true }), body, ifVersion }])
  }
}

function parseRequest({ value }: StoredRecord): RefundRequest {
  return JSON.parse(value as string)
}
