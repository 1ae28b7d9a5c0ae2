import type {
  Command,
  CommandResult,
  ConnectedServer,
  DiskStatus,
  OrderQuery,
  OrderQueryResult,
  ReplicaRoutes,
  ReplicaStatus,
  VoteRecord,
} from '@bazaar/contract'
import { commandEndpoint, formatQuery, queryEndpoint, ReplicaLogQuery, ReplicaStatusQuery } from '@bazaar/contract'
import type { RequestOptions } from '../transport/request-options.ts'
import type { StatusOptions } from '../transport/slow-peers.ts'
import { CallChannel } from './call-channel.ts'
import { RecordsClient } from './records-client.ts'
import { createServiceRequester, type ServiceRequester } from './service-requester.ts'

/** A client for each order replica, by name. `Methods` lists only what the caller needs, to keep mocks small. */
export type ReplicaClients<Methods extends keyof OrderClient> = ReadonlyMap<string, Pick<OrderClient, Methods>>

interface CommandOptions extends Pick<RequestOptions, 'timeoutMs'> {
  /** The term that the replica is known to lead. In any other term, it rejects the batch with `NOT_LEADER`. */
  term?: number
}

interface LogOptions {
  idleMs?: number
  signal?: AbortSignal
  whileLeader?: boolean
}

/**
 * The client for one order replica. Methods throw a BazaarError if the replica rejects the request, and a
 * ConnectionError if it doesn't respond in time.
 */
export class OrderClient {
  readonly records: RecordsClient
  readonly #requester: ServiceRequester<ReplicaRoutes>
  readonly #commands: CallChannel<readonly Command[], CommandResult[]>
  readonly #queries: CallChannel<OrderQuery, unknown>

  constructor(socket: string) {
    this.records = new RecordsClient(socket)
    this.#requester = createServiceRequester(socket)
    this.#commands = new CallChannel(this.#requester, commandEndpoint)
    this.#queries = new CallChannel(this.#requester, queryEndpoint)
  }

  /**
   * Sends one batch of commands, and returns a result for each. After an error, it is safe to retry the same commands:
   * each has an idempotency key, so the shop applies it only once.
   *
   * @throws BazaarError `NOT_LEADER`, `OVERLOADED` or `INVALID` if the replica rejects the whole batch
   */
  execute(commands: readonly Command[], options?: CommandOptions): Promise<CommandResult[]> {
    return this.#commands.call(commands, options?.timeoutMs, options?.term)
  }

  /**
   * Sends a read-only query about orders. The result reflects every confirmed order.
   *
   * @throws BazaarError `NOT_LEADER`, `OVERLOADED` or `INVALID`
   */
  query<Query extends OrderQuery>(
    query: Query,
    options?: Pick<RequestOptions, 'timeoutMs'>,
  ): Promise<OrderQueryResult<Query>> {
    return this.#queries.call(query, options?.timeoutMs) as Promise<OrderQueryResult<Query>>
  }

  /**
   * Streams the committed log lines after index `after`. Empty lines are heartbeats. Throws if idle for `idleMs`, and
   * with `whileLeader`, once the replica isn't the leader.
   */
  log(after: number, options?: LogOptions): Promise<AsyncIterable<Buffer>> {
    const whileLeader = options?.whileLeader ? '' : undefined
    const query = formatQuery(ReplicaLogQuery, { after: String(after), whileLeader })
    return this.#requester.lines(`/log${query}`, options)
  }

  /** `GET /votes`: how the replica voted in recent elections. Empty with PostgreSQL, where replicas don't vote. */
  votes(options?: RequestOptions): Promise<readonly VoteRecord[]> {
    return this.#requester.get('/votes', options)
  }

  /** `GET /servers`: the servers that are connected to the shop's database. Null without a database. */
  servers(options?: RequestOptions): Promise<ConnectedServer[] | null> {
    return this.#requester.get('/servers', options)
  }

  /** `GET /disk`: the free space and the last backup on the replica's server. */
  disk(options?: RequestOptions): Promise<DiskStatus> {
    return this.#requester.get('/disk', options)
  }

  status(options?: RequestOptions & StatusOptions): Promise<ReplicaStatus> {
    const query = formatQuery(ReplicaStatusQuery, { confirm: options?.confirm ? '' : undefined })
    return this.#requester.get(`/status${query}`, options)
  }

  metrics(options?: RequestOptions): Promise<string> {
    return this.#requester.text('/metrics', options)
  }

  async close(): Promise<void> {
    this.#commands.close()
    this.#queries.close()
    await Promise.all([this.#requester.close(), this.records.close()])
  }
}
