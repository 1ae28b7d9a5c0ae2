import { LeaderTracker } from '@bazaar/client'
import { BazaarError, type Command, type CommandResult, type OrderRecord, type SimpleOrder } from '@bazaar/contract'
import { CommandSender } from '../../apps/frontend/src/orders/command-sender.ts'
import { OrderQueries } from '../../apps/frontend/src/orders/queries.ts'
import type { SimulatedFileSystem } from './file-system.ts'
import type { InjectedBug } from './injected-bug.ts'
import { startOrderProcess } from './order-process.ts'
import { ProcessInstance } from './process-instance.ts'
import { Random } from './random.ts'
import { Violation } from './safety-monitor.ts'
import { Scheduler } from './scheduler.ts'
import { createReplicaClient, type ReplicaClient } from './service-clients.ts'
import { SimulatedSupervisor } from './supervisor.ts'
import { Trace } from './trace.ts'
import { createWorld, type World } from './world.ts'

/** An order as the leader returns it. */
export type OrderResponse = SimpleOrder | OrderRecord

const settleTimeoutMs = 10_000
const pollIntervalMs = 10

/** Three replicas and a client. The only faults are the ones in the script. */
export class Cluster {
  readonly world: World
  readonly supervisor: SimulatedSupervisor
  readonly acknowledged = new Map<string, { command: Command; order: OrderResponse }>()
  readonly replicas: ReadonlyMap<string, ReplicaClient>
  readonly #commandSender: CommandSender
  readonly #queries: OrderQueries

  constructor(bug: InjectedBug, files?: SimulatedFileSystem) {
    const scheduler = new Scheduler()
    const quality = { delayMs: [0.05, 0.3], lossRate: 0, duplicationRate: 0, reorderRate: 0 } as const
    const trace = new Trace(() => scheduler.now, false)
    const random = new Random(1)
    this.world = createWorld({ scheduler, random, quality, trace, replicas: 3, catalogs: 0, ...(files && { files }) })
    this.supervisor = new SimulatedSupervisor(this.world)

    for (const name of this.world.replicas) {
      this.supervisor.add(name, (instance, diskHealth, onFatalError) =>
        startOrderProcess({ world: this.world, instance, diskHealth, bug, onFatalError }),
      )
      this.supervisor.start(name)
    }

    const client = new ProcessInstance('client', scheduler)
    const replicas = new Map(this.world.replicas.map(name => [name, createReplicaClient(this.world, client, name)]))
    const leader = new LeaderTracker(replicas, client.clock)
    this.replicas = replicas
    this.#queries = new OrderQueries({ replicas, leader, clock: client.clock })
    this.#commandSender = new CommandSender({ replicas, leader, clock: client.clock, onResult: () => {} })
  }

  async submit(command: Command): Promise<void> {
    const result: CommandResult | BazaarError = await this.#commandSender.submit(command).catch(error => error)
    if (result instanceof BazaarError || result.error !== undefined) return
    const order = result.record ?? result.order
    if (order !== undefined) this.acknowledged.set(command.key, { command, order })
  }

  async read(number: number): Promise<OrderResponse | null> {
    return this.#queries.execute({ number, withKey: false }).catch(() => null)
  }

  /** Advances time until `work` is done. */
  async finish(description: string, work: Promise<unknown>): Promise<void> {
    let done = false
    void work.then(() => {
      done = true
    })
    await this.waitUntil(description, () => done)
  }

  async waitUntil(description: string, condition: () => boolean): Promise<void> {
    const { scheduler, safetyMonitor } = this.world
    const deadline = scheduler.now + settleTimeoutMs
    while (!condition()) {
      if (scheduler.now >= deadline)
        throw new Violation(`liveness: timed out after ${settleTimeoutMs} ms waiting until ${description}`)
      await scheduler.run(scheduler.now + pollIntervalMs, () => safetyMonitor.violation !== null)
      if (safetyMonitor.violation !== null) throw safetyMonitor.violation
    }
  }
}

export function findLeader({ probes }: World): string {
  const leader = [...probes].find(([, probe]) => probe.leadership().isLeader)
  return leader?.[0] as string
}
