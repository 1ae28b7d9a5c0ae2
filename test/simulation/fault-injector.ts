import type { BodyMonitor } from './body-monitor.ts'
import type { Fault } from './faults.ts'
import { pageSizeBytes } from './file.ts'
import type { PowerLossOutcome } from './file-system.ts'
import { getLogPath, getProcessDirectory, getStatePath, parseReplicaId } from './order-process.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { SimulatedSupervisor } from './supervisor.ts'
import type { World } from './world.ts'

type Partition = Fault & { type: 'split' | 'oneWay' | 'ring' }

/** Applies faults to the simulated world. */
export class FaultInjector {
  readonly #world: World
  readonly #supervisor: SimulatedSupervisor
  readonly #bodyMonitor: BodyMonitor
  readonly #random: Random
  /** The replica whose data was destroyed and that isn't voting again yet. */
  #damagedReplica: string | null = null
  /** The replicas that have been seen voting. In a new cluster, all replicas start as non-voting. */
  readonly #voters = new Set<string>()

  constructor(world: World, supervisor: SimulatedSupervisor, bodyMonitor: BodyMonitor, random: Random) {
    this.#world = world
    this.#supervisor = supervisor
    this.#bodyMonitor = bodyMonitor
    this.#random = random
  }

  inject(fault: Fault): void {
    const { trace } = this.#world
    trace.log(`fault ${JSON.stringify(fault)}`)
    switch (fault.type) {
      case 'kill':
        this.#supervisor.kill(this.#resolveTarget(fault.target), fault.downMs)
        break
      case 'crash':
        this.#crash(fault)
        break
      case 'powerCut':
        for (const name of this.#resolveTargets(fault.target)) {
          this.#supervisor.cutPower(name, this.#jitterDowntime(fault.downMs), this.#drawPowerLossOutcome())
        }
        break
      case 'pause':
        this.#pause(this.#resolveTarget(fault.target), fault.durationMs)
        break
      case 'jump':
        this.#supervisor.instance(this.#resolveTarget(fault.target))?.jumpClock(fault.byMs)
        break
      case 'setClock':
        this.#world.wallClocks.adjust(this.#resolveTarget(fault.target), fault.byMs)
        break
      case 'slow':
        this.#slowDown(this.#resolveTarget(fault.target), fault.factor, fault.durationMs)
        break
      case 'throttle':
        this.#throttle(fault)
        break
      case 'slowLinks':
        this.#slowDownLinks(fault)
        break
      case 'cut':
        this.#world.network.disconnect(fault.first, fault.second)
        break
      case 'split':
      case 'oneWay':
      case 'ring':
        this.#partition(fault, fault.durationMs)
        break
      case 'slowDisk':
      case 'fullDisk':
        this.#degradeDisk(fault)
        break
      case 'eio':
        this.#supervisor.health(this.#resolveTarget(fault.target)).failingSyncs = 1
        break
      case 'flip':
      case 'removeDirectory':
        this.#destroyData(fault)
    }
  }

  /** Ends all faults and restarts every process that is down. */
  heal(): void {
    this.#world.network.heal()
    for (const name of this.#supervisor.names) {
      Object.assign(this.#supervisor.health(name), { isFull: false, failingSyncs: 0, slowdownFactor: 1 })
      this.#supervisor.start(name)
      const instance = this.#supervisor.instance(name) as ProcessInstance
      instance.crashAfterCalls(Number.POSITIVE_INFINITY, () => {})
      instance.setSlowdownFactor(1)
      instance.cpu.setThrottle(null)
      if (instance.isPaused) this.#supervisor.resume(name)
    }
  }

  #crash({ target, calls, powerCut, downMs }: Fault & { type: 'crash' }): void {
    const name = this.#resolveTarget(target)
    this.#supervisor.crashAfterCalls(name, calls, () => {
      if (powerCut) this.#supervisor.cutPower(name, downMs, this.#drawPowerLossOutcome())
      else this.#supervisor.kill(name, downMs)
    })
  }

  /** Varies the downtime, so that processes that lose power together restart one at a time. */
  #jitterDowntime(downMs: number): number {
    return this.#random.between(0.5, 1.5) * downMs
  }

  #pause(name: string, durationMs: number): void {
    const instance = this.#supervisor.instance(name)
    if (instance === null || instance.isPaused) return

    this.#supervisor.pause(name)
    this.#world.scheduler.after(durationMs, () => {
      if (this.#supervisor.instance(name) === instance) this.#supervisor.resume(name)
    })
  }

  #slowDown(name: string, factor: number, durationMs: number): void {
    const instance = this.#supervisor.instance(name)
    if (instance === null) return

    instance.setSlowdownFactor(factor)
    this.#world.scheduler.after(durationMs, () => {
      instance.setSlowdownFactor(1)
    })
  }

  #throttle(fault: Fault & { type: 'throttle' }): void {
    const cpu = this.#supervisor.instance(this.#resolveTarget(fault.target))?.cpu
    cpu?.setThrottle(fault, this.#random.between(0, fault.periodMs))
    this.#world.scheduler.after(fault.durationMs, () => cpu?.setThrottle(null))
  }

  #slowDownLinks({ target, delayMs, durationMs }: Fault & { type: 'slowLinks' }): void {
    const { network, scheduler } = this.#world
    const name = this.#resolveTarget(target)
    network.slowLinks.set(name, delayMs)
    scheduler.after(durationMs, () => network.slowLinks.delete(name))
  }

  #partition(fault: Partition, durationMs: number): void {
    const { network, scheduler } = this.#world
    const links = this.#findLinksToBlock(fault)

    for (const [from, to] of links) network.block(from, to)
    scheduler.after(durationMs, () => network.unblock(links))
  }

  #findLinksToBlock(fault: Partition): [from: string, to: string][] {
    if (fault.type === 'oneWay') return [[fault.from, fault.to]]

    const { replicas } = this.#world
    const links: [string, string][] = []
    if (fault.type === 'ring') {
      // Each replica can reach only the next one.
      for (const [index, from] of replicas.entries()) {
        const next = replicas[(index + 1) % replicas.length]
        for (const to of replicas) {
          if (to !== from && to !== next) links.push([from, to])
        }
      }

      return links
    }

    const minority = fault.minority.map(name => this.#resolveTarget(name))
    const affected = fault.replicasOnly ? replicas : this.#supervisor.names
    for (const inside of minority) {
      for (const outside of affected) {
        if (!minority.includes(outside)) links.push([inside, outside], [outside, inside])
      }
    }

    return links
  }

  #degradeDisk(fault: Fault & { type: 'slowDisk' | 'fullDisk' }): void {
    const { scheduler } = this.#world
    for (const name of this.#resolveTargets(fault.target)) {
      const health = this.#supervisor.health(name)
      if (fault.type === 'slowDisk') health.slowdownFactor = fault.factor
      else health.isFull = true

      scheduler.after(fault.durationMs, () => {
        if (fault.type === 'slowDisk') health.slowdownFactor = 1
        else health.isFull = false
      })
    }
  }

  /**
   * Destroys data on a replica's disk. To stay survivable, it damages only data that the replica has recorded as
   * synced, and only while all the other replicas are intact.
   */
  #destroyData({ type, target, downMs, ...flip }: Fault & { type: 'flip' | 'removeDirectory' }): void {
    const { files, probes, trace } = this.#world
    const name = this.#resolveTarget(target)
    const probe = probes.get(name)
    if (this.#damagedReplica !== null && probes.get(this.#damagedReplica)?.isVoting() === true)
      this.#damagedReplica = null

    for (const [replica, { isVoting }] of probes) {
      if (isVoting()) this.#voters.add(replica)
    }

    const directory = getProcessDirectory(name)
    const areOthersIntact =
      this.#damagedReplica === null &&
      this.#voters.size === this.#world.replicas.length &&
      this.#bodyMonitor.canWipe(directory)
    if (!areOthersIntact || probe === undefined) {
      trace.log('  skipped')
      return
    }

    const syncedBytes = probe.recordedSyncedBytes()
    this.#supervisor.kill(name, downMs)
    this.#damagedReplica = name
    if (type === 'removeDirectory') {
      this.#bodyMonitor.recordWipe(directory)
      files.removeDirectory(directory)
    } else {
      this.#flipBit(name, syncedBytes, flip as Fault & { type: 'flip' })
    }
  }

  #flipBit(name: string, syncedBytes: number, { position, inStateFile }: Fault & { type: 'flip' }): void {
    const file = this.#world.files.find(inStateFile ? getStatePath(name) : getLogPath(name))
    const length = inStateFile ? (file?.size ?? 0) : syncedBytes
    if (length > 0) file?.flipBit(Math.floor(position * length), Math.floor(position * 1000) % 8)
  }

  #resolveTarget(name: string): string {
    const { replicas } = this.#world
    if (name === 'leader') return this.#findLeader()
    if (!name.startsWith('follower-')) return name
    return replicas.filter(replica => replica !== this.#findLeader())[parseReplicaId(name) - 1] as string
  }

  #findLeader(): string {
    const { probes, replicas } = this.#world
    let leader = replicas.at(-1) as string
    let term = -1

    for (const replica of replicas) {
      const leadership = probes.get(replica)?.leadership()
      if (leadership?.isLeader && leadership.term > term) {
        leader = replica
        term = leadership.term
      }
    }

    return leader
  }

  #resolveTargets(name: string): readonly string[] {
    return name === 'all orders' ? this.#world.replicas : [this.#resolveTarget(name)]
  }

  /** Draws a random power failure. Some keep nearly all unsynced data, some nearly none, and some about half. */
  #drawPowerLossOutcome(): PowerLossOutcome {
    const random = this.#random
    const keepProbability = random.pick([0, 0.5, 1])
    return {
      keptPageBytes: () => {
        const isTorn = random.chance(0.2)
        if (isTorn) return random.nextInt(pageSizeBytes + 1)
        return random.chance(keepProbability) ? pageSizeBytes : 0
      },
      length: (onDisk, inCache) => {
        const roll = random.next()
        if (roll < 0.4) return onDisk
        if (roll < 0.8) return inCache
        return Math.round(onDisk + random.next() * (inCache - onDisk))
      },
      keptDirectoryChanges: pending => random.nextInt(pending + 1),
    }
  }
}
