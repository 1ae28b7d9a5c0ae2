import { maxCommandsPerRequest, type Product } from '@bazaar/contract'
import { startCatalogProcess } from './catalog-process.ts'
import { FaultInjector } from './fault-injector.ts'
import { type PlannedFault, planFaults } from './faults.ts'
import { startFrontendProcess } from './frontend-process.ts'
import { History } from './history.ts'
import type { InjectedBug } from './injected-bug.ts'
import { checkInvariants } from './invariants.ts'
import { LeaderMonitor } from './leader-monitor.ts'
import { startOrderProcess } from './order-process.ts'
import { ProcessInstance } from './process-instance.ts'
import { generateProfile, type SimulationProfile } from './profile.ts'
import { Random } from './random.ts'
import { ReservationMonitor } from './reservation-monitor.ts'
import { Violation } from './safety-monitor.ts'
import { Scheduler } from './scheduler.ts'
import { ShopClient } from './shop-client.ts'
import { Shopper } from './shopper.ts'
import { SimulatedSupervisor } from './supervisor.ts'
import { Trace } from './trace.ts'
import { createWorld, type World } from './world.ts'

export interface SimulationOptions {
  readonly seed: number
  readonly bug?: InjectedBug
  /** In place of the faults that the seed draws. */
  readonly plan?: readonly PlannedFault[]
  /** Traces every message between replicas. */
  readonly withMessages?: boolean
}

export interface SimulationResult {
  readonly seed: number
  /** What was broken, or null. */
  readonly violation: string | null
  readonly plan: readonly PlannedFault[]
  readonly trace: readonly string[]
  /** Of all that happened: equal for two runs of one seed. */
  readonly digest: string
  readonly events: number
  readonly operations: number
  readonly orders: number
}

/** How long the system may take to start, and to settle after the last fault, in ms. */
const settleMsMax = 30_000
const lookMs = 20

/** One run: a shop opens, customers come, things go wrong, all is repaired, everything is checked. */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const run = new Run(options)
  const onRejection = (error: unknown): void =>
    run.world.safetyMonitor.reportViolation(`unhandled: ${(error as Error).stack}`)
  process.on('unhandledRejection', onRejection)

  try {
    await run.perform()
  } catch (error) {
    if (!(error instanceof Violation)) throw error
    run.world.safetyMonitor.reportViolation(error.message)
  } finally {
    process.off('unhandledRejection', onRejection)
  }

  const { world, history, plan } = run
  const { violation, lines } = world.safetyMonitor
  if (violation !== null) world.trace.log(`violation ${violation.message}`)
  return {
    seed: options.seed,
    violation: violation?.message ?? null,
    plan,
    trace: world.trace.lines,
    digest: world.trace.digest,
    events: world.scheduler.eventCount,
    operations: history.calls.length + history.lookups.length,
    orders: ordersIn(lines),
  }
}

class Run {
  readonly world: World
  readonly history: History
  readonly plan: readonly PlannedFault[]
  readonly #profile: SimulationProfile
  readonly #random: Random
  readonly #hosts: SimulatedSupervisor
  readonly #injector: FaultInjector
  readonly #frontends: readonly string[]

  constructor({ seed, plan, bug = {}, withMessages = false }: SimulationOptions) {
    const random = new Random(seed)
    const profile = generateProfile(random.fork('profile'))
    const scheduler = new Scheduler()
    const trace = new Trace(() => scheduler.now, withMessages)
    this.#random = random
    this.#profile = profile
    this.#frontends = Array.from({ length: profile.frontends }, (_, at) => `frontend-${at + 1}`)
    this.world = createWorld({ ...profile, scheduler, random, trace })
    this.history = new History(() => scheduler.now)
    this.#hosts = new SimulatedSupervisor(this.world)
    this.#injector = new FaultInjector(this.world, this.#hosts, random.fork('injector'))

    const { replicas: orders, catalogNames } = this.world
    const others = [...catalogNames, ...this.#frontends]
    const { loadDurationMs: untilMs, faultCount: count } = profile
    this.plan =
      plan ??
      planFaults({
        random: random.fork('faults'),
        replicas: orders,
        otherProcesses: others,
        durationMs: untilMs,
        count,
      })
    this.#addProcesses(bug)
    trace.log(`seed ${seed}: ${JSON.stringify(profile)}`)
  }

  async perform(): Promise<void> {
    for (const name of this.#hosts.names) this.#hosts.start(name)
    await this.#until('the shop opens', () => this.world.safetyMonitor.lines.some(line => line.includes('"seeded"')))
    if (!this.#profile.startsBeforeFormatUpgrade) {
      await this.#until('the log has its newest format', () => this.world.safetyMonitor.lines.some(isUsualFormat))
    }

    const leaders = new LeaderMonitor(this.world, this.#hosts)
    leaders.start()
    const holds = new ReservationMonitor(this.world, leaders)
    holds.start()
    await this.#fillLog()

    const shoppers = this.#sendShoppers()
    await this.#bringTrouble()
    for (const shopper of shoppers) shopper.stop()
    await this.#until('every customer is served', () => shoppers.every(({ isFinished }) => isFinished))
    await this.#until('the holds have ended', () => !holds.isExpiryPending)
    await this.#until('the replicas agree', () => this.#settled())
    await this.#inspect()
    await this.#until('the replicas agree again', () => this.#settled())
    checkInvariants(this.world, this.history)
  }

  #addProcesses(bug: InjectedBug): void {
    const { world } = this
    const { products, restockIntervalMs, maxCacheEntries } = this.#profile
    for (const name of world.replicas) {
      this.#hosts.add(name, (life, health, fatal) =>
        startOrderProcess({ world, instance: life, diskHealth: health, bug, onFatalError: fatal }),
      )
    }

    for (const name of world.catalogNames) {
      this.#hosts.add(name, (life, health, fatal) =>
        startCatalogProcess({
          world,
          instance: life,
          diskHealth: health,
          products,
          restockIntervalMs,
          onFatalError: fatal,
        }),
      )
    }

    for (const name of this.#frontends) {
      this.#hosts.add(name, (life, _, fatal) =>
        startFrontendProcess({ world, instance: life, maxCacheEntries, bug, onFatalError: fatal }),
      )
    }
  }

  /** Fills the log before anything else happens: adds one to the stock, again and again, at the leader itself. */
  async #fillLog(): Promise<void> {
    const { world, history } = this
    const { initialLogEntries, products } = this.#profile
    const leader = world.replicas.find(name => world.probes.get(name)?.leadership().isLeader)
    if (initialLogEntries === 0 || leader === undefined) return

    const owner = new ProcessInstance('owner', world.scheduler)
    let left = initialLogEntries

    const fill = async (): Promise<void> => {
      while (left > 0) {
        const commands = Array.from({ length: Math.min(left, maxCommandsPerRequest) }, (_, at) => {
          const { name } = products[at % products.length] as Product
          return { type: 'stock' as const, key: `${owner.name}-${left - at}`, name, quantity: 1 }
        })
        for (const asked of commands) history.beginCall({ client: owner.name, frontend: leader, request: asked })
        await world.orderRpc.call(owner, leader, settleMsMax, service => service.execute(commands))
        left -= commands.length
      }
    }

    void fill()
    await this.#until('the log is filled', () => left === 0)
  }

  #sendShoppers(): Shopper[] {
    const { world, history } = this
    const { products, thinkTimeMs, returnRate, actionWeights } = this.#profile
    const productNames = products.map(product => product.name)
    return Array.from({ length: this.#profile.shoppers }, (_, at) => {
      const life = new ProcessInstance(`client-${at + 1}`, world.scheduler)
      const random = this.#random.fork(life.name)
      const shop = this.#newClient(life, random)
      const { wallClocks } = world
      const shopper = new Shopper({
        shop,
        instance: life,
        random,
        history,
        wallClocks,
        productNames,
        thinkTimeMs,
        returnRate,
        actionWeights,
      })
      void shopper.run()

      return shopper
    })
  }

  #newClient(life: ProcessInstance, random: Random): ShopClient {
    const { world, history } = this
    return new ShopClient({
      world,
      instance: life,
      random,
      history,
      frontends: this.#frontends,
      onTimeout: (frontend, since) => {
        if (this.#hosts.hasRunUninterruptedSince(frontend, since))
          world.safetyMonitor.reportViolation(`${frontend} gave no answer in time`)
      },
    })
  }

  async #bringTrouble(): Promise<void> {
    const { scheduler } = this.world
    const start = scheduler.now
    for (const { at, fault } of this.plan) {
      await this.#run(start + at)
      this.#injector.inject(fault)
    }

    await this.#run(start + this.#profile.loadDurationMs)
    this.#injector.heal()
    this.world.trace.log('all is well again')
  }

  /** Each front-end still takes orders, every order can be read back, and look-ups show the stock. */
  async #inspect(): Promise<void> {
    const { world } = this
    const inspector = this.#newClient(new ProcessInstance('inspector', world.scheduler), this.#random.fork('inspector'))
    let failed: string | null = null
    let done = false

    const inspect = async (): Promise<void> => {
      for (const [at, { name }] of this.#profile.products.entries()) {
        const command = { type: 'sell' as const, key: `inspector-${at}`, name, quantity: 1 }
        if ((await inspector.execute(command)) === null) failed = `selling ${name} back`
        for (const frontend of this.#frontends) {
          if ((await inspector.getProduct(name, frontend)) === undefined) failed = `a look-up of ${name}`
        }
      }

      const numbers = Array.from({ length: ordersIn(world.safetyMonitor.lines) + 1 }, (_, at) => at + 1)
      const orders = await Promise.all(numbers.map(number => inspector.queryOrders({ number, withKey: true })))
      if (orders.includes(null)) failed = 'reading an order'
      done = true
    }

    void inspect()
    await this.#until('everything is looked at', () => done)
    if (failed !== null) throw new Violation(`liveness: ${failed} failed although all is well`)
  }

  /** Every process runs, one replica leads, and all of them vote and have applied all there is. */
  #settled(): boolean {
    const { probes, replicas, safetyMonitor } = this.world
    const running = replicas.map(name => probes.get(name))
    return (
      this.#hosts.names.every(name => this.#hosts.instance(name) !== null) &&
      running.filter(probe => probe?.leadership().isLeader).length === 1 &&
      running.every(probe => {
        if (probe === undefined || !probe.isVoting()) return false
        const { length } = safetyMonitor.lines
        return probe.lastIndex() === length && probe.appliedIndex() === length && probe.durableIndex() === length
      })
    )
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    const { scheduler } = this.world
    const deadline = scheduler.now + settleMsMax
    while (!condition()) {
      if (scheduler.now >= deadline) throw new Violation(`liveness: ${settleMsMax} ms were not enough until ${what}`)
      await this.#run(scheduler.now + lookMs)
    }
  }

  async #run(until: number): Promise<void> {
    const { scheduler, safetyMonitor } = this.world
    await scheduler.run(until, () => safetyMonitor.violation !== null)
    if (safetyMonitor.violation !== null) throw safetyMonitor.violation
  }
}

function isUsualFormat(line: string): boolean {
  return line.includes(`"type":"format","version":2`)
}

/** How many orders were made: each has one entry that does not go back to an earlier one. */
function ordersIn(lines: readonly string[]): number {
  return lines.filter(line => line.includes('"number":') && !line.includes('"before":')).length
}
