import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type BackoffOptions, backoffDelayMs, plannedRestartStatus, pollUntil } from '@bazaar/contract'
import { ClusterError } from '../base/errors.ts'
import { getHeapAdvice, type ProcessSpec } from '../base/topology.ts'
import { describeCrashLoop, recoveredUptimeMs } from './crash-loop.ts'
import type { ProcessOutput } from './process-output.ts'

export type SupervisorNotice =
  /** A process crashed. `lastError` is empty if a signal killed it. `log` is the path of its log file. */
  | {
      type: 'died'
      name: string
      exitReason: string
      restartInMs: number
      lastError: string
      log: string
      /** What the owner can do, if the cause is known. */
      advice?: string
    }
  /** A process that crashed is responding again. */
  | { type: 'up'; name: string; pid: number }
  | { type: 'leader'; name: string; term: number }
  /** Another node has connected or is unreachable. `description` is a phrase such as "has stopped answering". */
  | { type: 'node'; name: string; description: string }

/** How long a process may take to stop before the supervisor kills it. A graceful shutdown can take 5 s. */
export const shutdownGracePeriodMs = 6000

/** A process that was up for at least this long before it died is restarted without delay. */
export const minStableUptimeMs = 2000
const restartBackoff: BackoffOptions = { initialMs: 100, maxMs: 5000 }

const fullHeapReason = 'ran out of heap memory'

/** A process that is `starting` is running but not responding yet. */
export type ProcessState = 'starting' | 'up' | 'paused' | 'down'

export interface ManagedProcessDeps {
  dataDir: string
  /** The command that runs a process's JavaScript file, and the arguments that precede the file. */
  runner: readonly [string, ...string[]]
  env: NodeJS.ProcessEnv
  log: ProcessOutput
  isHealthy(name: string): Promise<boolean>
  onNotice(notice: SupervisorNotice): void
}

/**
 * One process of the shop, which is restarted whenever it dies. Its standard input is a pipe from the supervisor. If
 * the supervisor dies, even by SIGKILL, the pipe closes and the process stops by itself.
 */
export class ManagedProcess {
  readonly spec: ProcessSpec
  readonly #deps: ManagedProcessDeps
  #child: ChildProcess | null = null
  #paused = false
  /** When the process first responded (`performance.now()`); null if it hasn't yet. */
  #healthySince: number | null = null
  #restartTimer: NodeJS.Timeout | null = null
  #stayDown = true
  #stopping = false
  #restarting = false
  /** How many times in a row the process has crashed soon after starting (see `minStableUptimeMs`). */
  #earlyCrashCount = 0
  crashCount = 0
  /** Like `#earlyCrashCount`, but it also counts slower crashes (see `recoveredUptimeMs`). */
  #repeatedCrashCount = 0
  #errorAtLastCrash = ''
  /** How the process last died, such as `was killed by SIGKILL`; empty if it has never died. */
  exitReason = ''
  /** Set if the process last ended because its heap was full. Says so, and what to do. */
  heapProblem: string | null = null
  /** Asked before each start. A problem counts as a failed start, which is retried. */
  findStartProblem: () => string | null = () => null
  startProblem: string | null = null

  constructor(spec: ProcessSpec, deps: ManagedProcessDeps) {
    this.spec = spec
    this.#deps = deps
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

  /** The last error that the process printed, or the one before its restart if it has printed nothing since. */
  get lastError(): string {
    const { lastError } = this.#deps.log
    return lastError === '' ? this.#errorAtLastCrash : lastError
  }

  get crashLoop(): string | null {
    if (this.shouldStayDown) return null
    return describeCrashLoop(this.#repeatedCrashCount, this.#uptimeMs, this.exitReason)
  }

  /** How long the process has been responding. */
  get #uptimeMs(): number {
    return this.#healthySince === null ? 0 : performance.now() - this.#healthySince
  }

  start(): void {
    if (this.#stopping) throw wrongStateError(this, "can't be started: the shop is shutting down")
    if (this.state === 'paused') throw wrongStateError(this, 'is paused: resume it, or kill it')
    if (this.#child !== null) throw wrongStateError(this, 'is already running')

    this.#stayDown = false
    this.#repeatedCrashCount = 0
    this.#spawn()
  }

  /**
   * Resolves once the process is dead. With `keepDown`, it stays down until `start`, even if a restart is scheduled.
   */
  async kill(keepDown: boolean): Promise<void> {
    if (keepDown && this.#restartTimer !== null) {
      this.#stayDown = true
      return this.#cancelRestart()
    }

    const child = this.#requireChild()
    this.#stayDown ||= keepDown
    this.#earlyCrashCount = 0
    this.#repeatedCrashCount = 0

    const exited = once(child, 'close')
    child.kill('SIGKILL')
    await exited
  }

  pause(): void {
    const child = this.#requireChild()
    if (this.#paused) throw wrongStateError(this, 'is already paused')
    child.kill('SIGSTOP')
    this.#paused = true
  }

  resume(): void {
    const child = this.#requireChild()
    if (!this.#paused) throw wrongStateError(this, 'is not paused')
    child.kill('SIGCONT')
    this.#paused = false
  }

  /** Stops the process gracefully and starts a new one. Resolves once the new one runs, even if it isn't ready. */
  async restart(): Promise<void> {
    const child = this.#requireChild()
    this.#restarting = true
    this.#repeatedCrashCount = 0
    await terminate(child)
  }

  /** Sends SIGTERM, then SIGKILL after `shutdownGracePeriodMs`. Resolves once the process has exited. */
  async stop(): Promise<void> {
    this.#stopping = true
    this.#cancelRestart()
    if (this.#child === null) return

    // From the signal alone, the process couldn't tell this from a restart.
    this.#child.stdin?.write('stopping\n')
    await terminate(this.#child)
  }

  forceStop(): void {
    this.#stopping = true
    this.#cancelRestart()
    this.#child?.kill('SIGKILL')
  }

  #requireChild(): ChildProcess {
    if (this.#child === null) throw wrongStateError(this, 'is down')
    return this.#child
  }

  #spawn(): void {
    this.#cancelRestart()
    const { dataDir, runner, env, log } = this.#deps
    const [program, ...runnerArgs] = runner
    const logSpawnError = (error: Error) => log.write(Buffer.from(`cannot start ${this.name}: ${error.message}\n`))

    this.#paused = false
    this.#healthySince = null
    log.clearLastError()

    try {
      this.startProblem = this.findStartProblem()
      if (this.startProblem !== null) throw new Error(this.startProblem)

      // `detached` gives each process its own group, so Ctrl-C reaches only the supervisor, which stops them in order.
      const child: ChildProcess = spawn(program, [...runnerArgs, this.spec.entry], {
        cwd: dataDir,
        env: { ...env, ...this.spec.env, BAZAAR_SUPERVISED: '1' },
        stdio: ['pipe', 'pipe', 'pipe', ...(this.spec.descriptors ?? [])],
        detached: true,
      })

      this.#child = child
      // If too many files are open, `spawn` returns a child without stdin, stdout, and stderr.
      child.stdin?.on('error', () => {})
      child.stdout?.on('data', (chunk: Buffer) => log.write(chunk))
      child.stderr?.on('data', (chunk: Buffer) => log.write(chunk))
      child.once('error', logSpawnError)

      // `close` comes later than `exit`, when all output of the process has been read.
      child.once('close', (code, signal) => this.#handleExit(code, signal))
      void this.#watchHealth(child)
    } catch (error) {
      // `spawn` throws most system errors, such as running out of memory, and emits only a few as `error`.
      logSpawnError(error as Error)
      this.#handleExit((error as NodeJS.ErrnoException).errno ?? null, null)
    }
  }

  async #watchHealth(child: ChildProcess): Promise<void> {
    const isGone = () => this.#child !== child
    const isHealthy = async () => !this.#paused && (await this.#deps.isHealthy(this.name))
    await pollUntil(async () => isGone() || (await isHealthy()), Number.POSITIVE_INFINITY)
    if (isGone()) return

    this.#healthySince = performance.now()
    if (this.crashCount > 0) this.#deps.onNotice({ type: 'up', name: this.name, pid: child.pid ?? 0 })
  }

  #handleExit(code: number | null, signal: NodeJS.Signals | null): void {
    this.#child = null
    const wasRestarting = this.#restarting
    this.#restarting = false
    const wasAskedToStop = this.#stopping || wasRestarting
    const isPlanned = code === plannedRestartStatus
    const { log } = this.#deps
    this.heapProblem = log.isHeapFull ? `${fullHeapReason}; ${getHeapAdvice(this.name)}` : null
    if (!wasAskedToStop && !isPlanned) log.writeExit(this.name, this.heapProblem ?? describeExit(code, signal))

    if (this.shouldStayDown) return
    if (wasRestarting) {
      this.#spawn()
      return
    }

    if (this.#uptimeMs >= minStableUptimeMs) this.#earlyCrashCount = 0
    if (this.#uptimeMs >= recoveredUptimeMs) this.#repeatedCrashCount = 0
    const delayMs = restartDelayMs(this.#earlyCrashCount)
    this.#earlyCrashCount += 1

    if (!isPlanned) this.#reportCrash(code, signal, delayMs)
    if (delayMs === 0) this.#spawn()
    else this.#restartTimer = setTimeout(() => this.#spawn(), delayMs)
  }

  #reportCrash(code: number | null, signal: NodeJS.Signals | null, delayMs: number): void {
    this.crashCount += 1
    this.#repeatedCrashCount += 1
    const { onNotice, log } = this.#deps
    this.#errorAtLastCrash = log.lastError
    this.exitReason = log.isHeapFull ? fullHeapReason : describeExit(code, signal)
    const lastError = signal === null ? log.lastError : ''
    onNotice({
      type: 'died',
      name: this.name,
      exitReason: this.exitReason,
      restartInMs: delayMs,
      lastError,
      log: log.path,
      ...(log.isHeapFull && { advice: getHeapAdvice(this.name) }),
    })
  }

  #cancelRestart(): void {
    if (this.#restartTimer !== null) clearTimeout(this.#restartTimer)
    this.#restartTimer = null
  }
}

/** A negative `code` is the errno of a failed spawn. */
function describeExit(code: number | null, signal: NodeJS.Signals | null): string {
  if (signal !== null) return `was killed by ${signal}`
  return code === null || code < 0 ? 'did not start' : `ended with status ${code}`
}

/** The processes that have been sent SIGTERM. After a second one, they would exit without finishing their requests. */
const terminating = new WeakSet<ChildProcess>()

async function terminate(child: ChildProcess): Promise<void> {
  const exited = once(child, 'close')
  if (!terminating.has(child)) child.kill('SIGTERM')
  terminating.add(child)

  // A paused process can't handle SIGTERM until it's resumed.
  child.kill('SIGCONT')
  const killTimer = setTimeout(() => child.kill('SIGKILL'), shutdownGracePeriodMs)
  await exited
  clearTimeout(killTimer)
}

function wrongStateError(process: ManagedProcess, problem: string): ClusterError {
  return new ClusterError('WRONG_STATE', `${process.name} ${problem}`)
}

/**
 * How long to wait before restarting a crashed process. The first restart is immediate. If the process keeps crashing
 * soon after starting, the delay grows from 100 ms to 5 s, so that it doesn't hog the CPU.
 */
function restartDelayMs(earlyCrashCount: number): number {
  return earlyCrashCount === 0 ? 0 : backoffDelayMs(earlyCrashCount, restartBackoff)
}
