import childProcess, { type SpawnOptions } from 'node:child_process'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { ManualClock } from '../../contract/test/manual-clock.ts'

/** A process that exits only on SIGKILL, or when the test says so. */
class FakeChild extends EventEmitter {
  readonly stdout = new EventEmitter()
  readonly stderr = new EventEmitter()
  readonly pid: number
  readonly options: SpawnOptions
  readonly #events: string[]

  constructor(pid: number, options: SpawnOptions, events: string[]) {
    super()
    this.pid = pid
    this.options = options
    this.#events = events
  }

  kill(signal: NodeJS.Signals): void {
    this.#events.push(`${signal} ${this.pid}`)
    if (signal === 'SIGKILL') queueMicrotask(() => this.emit('close', null, signal))
  }

  exit(status: number): void {
    this.emit('close', status, null)
  }
}

export interface FakeSystem {
  readonly clock: ManualClock
  /** Every process so far. Process IDs count from 1. */
  readonly children: FakeChild[]
  /** Each spawn and signal, such as `spawn 1` or `SIGTERM 1`. */
  readonly events: string[]
  /** While this is set, `spawn` throws it. */
  spawnError?: Error | undefined
}

/** Runs `scenario` with fake processes and fake time in place of Node's own. */
export async function withFakeSystem(scenario: (system: FakeSystem) => Promise<void>): Promise<void> {
  const system: FakeSystem = { clock: new ManualClock(), children: [], events: [] }
  const { clock, children, events } = system

  function spawn(_program: string, _args: string[], options: SpawnOptions): FakeChild {
    if (system.spawnError !== undefined) throw system.spawnError

    const child = new FakeChild(children.length + 1, options, events)
    children.push(child)
    events.push(`spawn ${child.pid}`)
    return child
  }

  const restorers = [
    replace(childProcess, 'spawn', spawn),
    replace(performance, 'now', () => clock.now()),
    replace(globalThis, 'setTimeout', clock.setTimer.bind(clock)),
    replace(globalThis, 'clearTimeout', clock.clearTimer.bind(clock)),
  ]
  syncBuiltinESMExports()

  try {
    await scenario(system)
  } finally {
    for (const restore of restorers) restore()
    syncBuiltinESMExports()
  }
}

function replace<Target extends object>(target: Target, name: keyof Target, value: unknown): () => void {
  const original = target[name]
  Object.assign(target, { [name]: value })
  return () => void Object.assign(target, { [name]: original })
}
