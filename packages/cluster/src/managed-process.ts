import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type BackoffOptions, backoffDelayMs, pollUntil } from '@bazaar/contract'
import { ClusterError } from './errors.ts'
import type { ProcessOutput } from './process-output.ts'
import type { ProcessSpec } from './topology.ts'

export type SupervisorNotice =
  /** A process ended by itself. `lastWords` is its last error, empty if a signal killed it. `log` is the path of its log file. */
  | { type: 'died'; name: string; how: string; restartInMs: number; lastError: string; log: string }
  /** A process that had died answers again. */
  | { type: 'up'; name: string; pid: number }
  | { type: 'leader'; name: string; term: number }
  /** Another machine has connected or is unreachable. `news` is a text such as "has stopped answering". */
  | { type: 'machine'; name: string; news: string }

/** How long a process may take to stop before the supervisor kills it. A process that stops normally may need 5 s. */
export const shutdownGracePeriodMs = 6000

/** A process that was up for at least this long before it died is restarted without delay. */
export const minStableUptimeMs = 2000
const restartPauses: BackoffOptions = { initialMs: 100, maxMs: 5000 }

/** A process that is `starting` runs but does not answer yet. */
export type ProcessState = 'starting' | 'up' | 'paused' | 'down'

export interface ManagedProcessDeps {
  data: string
  /** The program that runs the JavaScript file of a process, and the arguments that come before this file. */
  runner: readonly [string, ...string[]]
  env: NodeJS.ProcessEnv
  log: ProcessOutput
  isHealthy(name: string): Promise<boolean>
  onNotice(notice: SupervisorNotice): void
}

/**
 * One process of the shop, which is restarted whenever it dies. Its standard input is a pipe from the supervisor. If the
 * supervisor dies, even by SIGKILL, the pipe closes and the process stops by itself.
 */
export class ManagedProcess {
  readonly spec: ProcessSpec
  readonly #surroundings: ManagedProcessDeps
  #child: ChildProcess | null = null
  #paused = false
  /** When the process first answered since its start (`performance.now()`); null if it has not answered yet. */
  #healthySince: number | null = null
  #restart: NodeJS.Timeout | null = null
  #stayDown = true
  #stopping = false
  #restarting = false
  /** How many times in a row the process has died soon after its start (see `healthyAfterMs`). */
  #youngDeaths = 0
  crashCount = 0
  #wordsAtDeath = ''
  /** How the process last died, such as `was killed by SIGKILL`; empty if it has never died. */
  exitReason = ''

  constructor(spec: ProcessSpec, surroundings: ManagedProcessDeps) {
    this.spec = spec
    this.#surroundings = surroundings
  }

  get name(): string {
    return this.spec.name
  }

  get state(): ProcessState {
    if (this.#child === null) return 'down'
    if (this.#paused) return 'paused'
    return this.#healthySince === null ? 'starting' : 'up'
  }

  get pid(): number | null {
    return this.#child?.pid ?? null
  }

  get shouldStayDown(): boolean {
    return this.#stayDown || this.#stopping
  }

  /** The last error that the process printed. If it has printed nothing since a restart, its last error before the restart. */
  get lastError(): string {
    const { lastError } = this.#surroundings.log
    return lastError === '' ? this.#wordsAtDeath : lastError
  }

  start(): void {
    if (this.#stopping) throw wrongState(this, 'is not started any more: the shop closes')
    if (this.state === 'paused') throw wrongState(this, 'is paused: resume it, or kill it')
    if (this.#child !== null) throw wrongState(this, 'is running: there is nothing to start')
    this.#stayDown = false
    this.#spawn()
  }

  /** Resolves when the process is dead. With `keepDown`, it stays down until `start`, even if a restart was already planned. */
  async kill(keepDown: boolean): Promise<void> {
    if (keepDown && this.#restart !== null) return this.#cancelRestart()

    const child = this.#running()
    this.#stayDown ||= keepDown
    this.#youngDeaths = 0
    const exit = once(child, 'close')
    child.kill('SIGKILL')
    await exit
  }

  pause(): void {
    const child = this.#running()
    if (this.#paused) throw wrongState(this, 'is paused already')
    child.kill('SIGSTOP')
    this.#paused = true
  }

  resume(): void {
    const child = this.#running()
    if (!this.#paused) throw wrongState(this, 'is not paused')
    child.kill('SIGCONT')
    this.#paused = false
  }

  /** Ends the process as `stop` does, and starts a new one. Resolves once the new one runs, even if it does not answer yet. */
  async restart(): Promise<void> {
    const child = this.#running()
    this.#restarting = true
    await end(child)
  }

  /** Ends the process with SIGTERM, or after `killAfterMs` with SIGKILL. Resolves when it has ended. */
  async stop(): Promise<void> {
    this.#stopping = true
    this.#cancelRestart()
    if (this.#child !== null) await end(this.#child)
  }

  forceStop(): void {
    this.#stopping = true
    this.#cancelRestart()
    this.#child?.kill('SIGKILL')
  }

  #running(): ChildProcess {
    if (this.#child === null) throw wrongState(this, 'is down')
    return this.#child
  }

  #spawn(): void {
    this.#cancelRestart()
    const { data, runner, env, log } = this.#surroundings
    const [program, ...first] = runner
    const failed = (error: Error) => log.write(Buffer.from(`cannot start ${program}: ${error.message}\n`))
    this.#paused = false
    this.#healthySince = null
    log.clearLastError()

    try {
      // `detached` gives each process its own group. So Ctrl-C reaches only the supervisor, which stops the processes in order.
      const child: ChildProcess = spawn(program, [...first, this.spec.entry], {
        cwd: data,
        env: { ...env, ...this.spec.env, BAZAAR_SUPERVISED: '1' },
        stdio: ['pipe', 'pipe', 'pipe', ...(this.spec.descriptors ?? [])],
        detached: true,
      })

      this.#child = child
      // Hence the `?.` below: if too many files are open, `spawn` returns a child without stdin, stdout and stderr.
      child.stdin?.on('error', () => {})
      child.stdout?.on('data', (chunk: Buffer) => log.write(chunk))
      child.stderr?.on('data', (chunk: Buffer) => log.write(chunk))
      child.once('error', failed)

      // `close` comes later than `exit`, when all output of the process has been read.
      child.once('close', (code, signal) => this.#died(code, signal))
      void this.#watchHealth(child)
    } catch (error) {
      // `spawn` throws most errors of the system, such as a lack of memory. For only a few, it emits `error` instead.
      failed(error as Error)
      this.#died((error as NodeJS.ErrnoException).errno ?? null, null)
    }
  }

  async #watchHealth(child: ChildProcess): Promise<void> {
    const isGone = () => this.#child !== child
    const isHealthy = async () => !this.#paused && (await this.#surroundings.isHealthy(this.name))
    await pollUntil(async () => isGone() || (await isHealthy()), Number.POSITIVE_INFINITY)
    if (isGone()) return

    this.#healthySince = performance.now()
    if (this.crashCount > 0) this.#surroundings.onNotice({ type: 'up', name: this.name, pid: child.pid ?? 0 })
  }

  #died(code: number | null, signal: NodeJS.Signals | null): void {
    this.#child = null
    if (this.shouldStayDown) return
    if (this.#restarting) {
      this.#restarting = false
      this.#spawn()
      return
    }

    this.crashCount += 1
    if (this.#healthySince !== null && performance.now() - this.#healthySince >= minStableUptimeMs)
      this.#youngDeaths = 0
    const delayMs = restartDelayMs(this.#youngDeaths)
    this.#youngDeaths += 1

    const wasStarted = code === null || code >= 0
    const how = signal !== null ? `was killed by ${signal}` : wasStarted ? `ended with status ${code}` : 'did not start'
    const { onNotice, log } = this.#surroundings
    this.#wordsAtDeath = log.lastError
    this.exitReason = how

    const lastWords = signal === null ? log.lastError : ''
    onNotice({ type: 'died', name: this.name, how, restartInMs: delayMs, lastError: lastWords, log: log.path })
    if (delayMs === 0) this.#spawn()
    else this.#restart = setTimeout(() => this.#spawn(), delayMs)
  }

  #cancelRestart(): void {
    if (this.#restart !== null) clearTimeout(this.#restart)
    this.#restart = null
  }
}

async function end(child: ChildProcess): Promise<void> {
  const exit = once(child, 'close')
  child.kill('SIGTERM')
  child.kill('SIGCONT')
  const killer = setTimeout(() => child.kill('SIGKILL'), shutdownGracePeriodMs)
  await exit
  clearTimeout(killer)
}

function wrongState(process: ManagedProcess, what: string): ClusterError {
  return new ClusterError('WRONG_STATE', `${process.name} ${what}`)
}

/**
 * How long to wait before a dead process is restarted, in ms. The first restart comes at once. If the process keeps dying soon
 * after its start, the pauses grow from 100 ms to 5 s, so that it does not use up the processor.
 */
export function restartDelayMs(youngDeaths: number): number {
  return youngDeaths === 0 ? 0 : backoffDelayMs(youngDeaths, restartPauses)
}
