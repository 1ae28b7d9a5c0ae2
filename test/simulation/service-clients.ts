import { deadConnectionMs, type StatusOptions } from '@bazaar/client'
import {
  type CatalogChange,
  type Command,
  type CommandResult,
  type FullListOptions,
  type OrderQuery,
  type OrderQueryResult,
  type Product,
  type ProductPageOptions,
  parseCatalogChanges,
  type ReadResult,
  type ReplicaStatus,
} from '@bazaar/contract'
import type { ProcessInstance } from './process-instance.ts'
import type { StreamOptions } from './streams.ts'
import type { ProductPage, World } from './world.ts'

/** The same default as in the real clients. */
const requestTimeoutMs = 5_000

interface RequestOptions {
  readonly timeoutMs?: number | undefined
}

/**
 * A call channel closes a silent connection before a longer timeout. Here, other calls' responses don't prevent that.
 */
const getChannelTimeoutMs = (options?: RequestOptions): number =>
  Math.min(options?.timeoutMs ?? requestTimeoutMs, deadConnectionMs)

export type ReplicaClient = ReturnType<typeof createReplicaClient>

/** Simulates the `OrderClient` that the process `caller` uses to reach the replica `name`. */
export function createReplicaClient({ orderRpc, logStreams }: World, caller: ProcessInstance, name: string) {
  return {
    execute: (commands: readonly Command[], options?: RequestOptions & { term?: number }): Promise<CommandResult[]> =>
      orderRpc.call(caller, name, getChannelTimeoutMs(options), service => service.execute(commands, options?.term)),
    query: <Query extends OrderQuery>(query: Query, options?: RequestOptions): Promise<OrderQueryResult<Query>> =>
      orderRpc.call(caller, name, getChannelTimeoutMs(options), service => service.query(query)),
    status: (options?: RequestOptions & StatusOptions): Promise<ReplicaStatus> =>
      orderRpc.call(caller, name, options?.timeoutMs ?? requestTimeoutMs, service => service.status(options?.confirm)),
    log: async (
      after: number,
      options?: Partial<StreamOptions> & { whileLeader?: boolean },
    ): Promise<AsyncIterable<Buffer>> => {
      const streamOptions = { idleMs: deadConnectionMs, ...options }
      return encodeLines(
        await logStreams.open(caller, name, streamOptions, (service, sink) =>
          service.log(after, sink, options?.whileLeader),
        ),
      )
    },
  }
}

/** Simulates the `CatalogClient` that the process `caller` uses to reach the catalog `name`. */
export function createCatalogClient({ catalogRpc, changeStreams }: World, caller: ProcessInstance, name: string) {
  return {
    product: (
      product: string,
      index: number,
      options?: RequestOptions,
      forStaff = false,
    ): Promise<ReadResult<Product | null>> =>
      catalogRpc.call(caller, name, getChannelTimeoutMs(options), service => service.product(product, index, forStaff)),
    listProductsJSON: ({ index }: FullListOptions, options?: RequestOptions): Promise<ReadResult<Buffer>> =>
      catalogRpc
        .call(caller, name, options?.timeoutMs ?? requestTimeoutMs, service => service.list(index))
        .then(list => ({ ...list, data: Buffer.from(list.data) })),
    listProductsPage: (page: ProductPageOptions, options?: RequestOptions): Promise<ProductPage> =>
      catalogRpc.call(caller, name, options?.timeoutMs ?? requestTimeoutMs, service => service.page(page)),
    listStaffProductsJSON: (): Promise<never> => Promise.reject(new Error('the simulation has no admin')),
    changedSince: (index: number, options?: RequestOptions): Promise<ReadResult<CatalogChange[]>> =>
      catalogRpc.call(caller, name, options?.timeoutMs ?? requestTimeoutMs, service => service.changedSince(index)),
    async *changes(options?: Partial<StreamOptions>): AsyncGenerator<readonly CatalogChange[]> {
      const streamOptions = { idleMs: deadConnectionMs, ...options }
      const chunks = await changeStreams.open(caller, name, streamOptions, (service, sink) => service.changes(sink))
      for await (const lines of encodeLines(chunks)) yield parseCatalogChanges(lines)
    },
  }
}

async function* encodeLines(chunks: AsyncIterable<readonly string[]>): AsyncGenerator<Buffer> {
  for await (const lines of chunks) yield Buffer.from(lines.map(line => `${line}\n`).join(''))
}
