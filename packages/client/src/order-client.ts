import type { Command, CommandResult, OrderQuery, OrderQueryResult, OrderStatus, VoteRecord } from '@bazaar/contract'
import { commandEndpoint, maxRoundTripMs, queryEndpoint } from '@bazaar/contract'
import { CallChannel } from './call-channel.ts'
import type { RequestOptions } from './request-options.ts'
import { Requester, requestTimeoutMs } from './requester.ts'

/** A client for each order replica, by name. `Calls` names the methods that are needed, so that test fakes can be small. */
export type ReplicaClients<Calls extends keyof OrderClient> = ReadonlyMap<string, Pick<OrderClient, Calls>>

/** Sends requests to one order replica. Throws a BazaarError if it refuses, a ConnectionError if it does not answer in time. */
export class OrderClient {
  readonly #requester: Requester
  readonly #commands: CallChannel<readonly Command[], CommandResult[]>
  readonly #queries: CallChannel<OrderQuery, unknown>
  readonly #networkMs: number

  /** `isOnMachines`: the shop runs on several machines, so timeouts are longer by two network round trips. */
  constructor(socket: string, isOnMachines = false) {
    this.#networkMs = isOnMachines ? 2 * maxRoundTripMs : 0
    this.#requester = new Requester(socket)
    this.#commands = new CallChannel(this.#requester, commandEndpoint)
    this.#queries = new CallChannel(this.#requester, queryEndpoint)
  }

  /**
   * Sends at most `commandsPerRequestMax` commands, and returns a result for each. After an error, you can send the same commands
   * again: each command has a key, so the shop carries it out only once.
   *
   * @throws BazaarError `NOT_LEADER`, `OVERLOADED` or `INVALID` if the replica refuses the whole request
   */
  execute(commands: readonly Command[], options?: Pick<RequestOptions, 'timeoutMs'>): Promise<CommandResult[]> {
    return this.#commands.call(commands, this.#timeoutOf(options))
  }

  /**
   * Sends a read-only query about orders. The answer reflects every confirmed order.
   *
   * @throws BazaarError `NOT_LEADER`, `OVERLOADED` or `INVALID`
   */
  query<Question extends OrderQuery>(
    question: Question,
    options?: Pick<RequestOptions, 'timeoutMs'>,
  ): Promise<OrderQueryResult<Question>> {
    return this.#queries.call(question, this.#timeoutOf(options)) as Promise<OrderQueryResult<Question>>
  }

  /** Streams the committed log lines after index `after`. Empty lines are heartbeats. Throws after `idleMs` of silence. */
  log(after: number, options?: { idleMs?: number; signal?: AbortSignal }): Promise<AsyncIterable<Buffer>> {
    return this.#requester.lines(`/log?after=${after}`, options)
  }

  /** `GET /votes`: how the replica voted in the last elections. Empty with PostgreSQL, because replicas then do not vote. */
  votes(options?: RequestOptions): Promise<VoteRecord[]> {
    return this.#requester.get('/votes', options)
  }

  status(options?: RequestOptions): Promise<OrderStatus> {
    return this.#requester.get('/status', { ...options, timeoutMs: this.#timeoutOf(options) })
  }

  metrics(options?: RequestOptions): Promise<string> {
    return this.#requester.text('/metrics', options)
  }

  close(): Promise<void> {
    this.#commands.close()
    this.#queries.close()
    return this.#requester.close()
  }

  #timeoutOf(options?: Pick<RequestOptions, 'timeoutMs'>): number {
    return (options?.timeoutMs ?? requestTimeoutMs) + this.#networkMs
  }
}
