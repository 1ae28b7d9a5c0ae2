import {
  type CatalogChange,
  type Command,
  type CommandResult,
  type OrderQuery,
  type OrderQueryResult,
  type OrderStatus,
  type Product,
  parseCatalogChanges,
  type ReadResult,
} from '@bazaar/contract'
import type { ProcessInstance } from './process-instance.ts'
import type { StreamOptions } from './streams.ts'
import type { ProductPage, ProductPageQuery, World } from './world.ts'

/** A request without a time-out of its own has that of the real clients. */
const requestTimeoutMs = 5_000
const idleTimeoutMs = 1_000

interface Attempt {
  readonly timeoutMs?: number | undefined
}

/** What `OrderClient` does, over the simulated network: `life` asks the replica `name`. */
export function createReplicaClient({ orderRpc, logStreams }: World, life: ProcessInstance, name: string) {
  return {
    execute: (commands: readonly Command[], options?: Attempt): Promise<CommandResult[]> =>
      orderRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.execute(commands)),
    query: <Question extends OrderQuery>(question: Question, options?: Attempt): Promise<OrderQueryResult<Question>> =>
      orderRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.ask(question)),
    status: (options?: Attempt): Promise<OrderStatus> =>
      orderRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.status()),
    log: async (after: number, options?: Partial<StreamOptions>): Promise<AsyncIterable<Buffer>> => {
      const stream = { idleMs: idleTimeoutMs, ...options }
      return bytesOf(await logStreams.open(life, name, stream, (service, sink) => service.log(after, sink)))
    },
  }
}

/** What `CatalogClient` does, over the simulated network. */
export function createCatalogClient({ catalogRpc, changeStreams }: World, life: ProcessInstance, name: string) {
  return {
    product: (product: string, index: number, options?: Attempt): Promise<ReadResult<Product | null>> =>
      catalogRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.product(product, index)),
    listProductsJSON: (index: number, options?: Attempt): Promise<ReadResult<string>> =>
      catalogRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.list(index)),
    listProductsPage: (page: ProductPageQuery, options?: Attempt): Promise<ProductPage> =>
      catalogRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.page(page)),
    changedSince: (index: number, options?: Attempt): Promise<ReadResult<CatalogChange[]>> =>
      catalogRpc.call(life, name, options?.timeoutMs ?? requestTimeoutMs, service => service.changedSince(index)),
    async *changes(options?: Partial<StreamOptions>): AsyncGenerator<readonly CatalogChange[]> {
      const stream = { idleMs: idleTimeoutMs, ...options }
      const chunks = await changeStreams.open(life, name, stream, (service, sink) => service.changes(sink))
      for await (const lines of bytesOf(chunks)) yield parseCatalogChanges(lines)
    },
  }
}

async function* bytesOf(chunks: AsyncIterable<readonly string[]>): AsyncGenerator<Buffer> {
  for await (const lines of chunks) yield Buffer.from(lines.map(line => `${line}\n`).join(''))
}
