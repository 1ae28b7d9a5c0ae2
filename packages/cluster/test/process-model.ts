import { minStableUptimeMs, type ProcessState, shutdownGracePeriodMs } from '../src/supervisor/managed-process.ts'

const never = Number.POSITIVE_INFINITY
const restartDelaysMs = [0, 100, 200, 400, 800, 1600, 3200]
const maxRestartDelayMs = 5000

/** What the supervisor should do with one process. `events` lists its spawns, signals, notices and refusals. */
export class ProcessModel {
  readonly events: string[] = []
  pid: number | null = null
  crashCount = 0
  #lastPid = 0
  #earlyCrashCount = 0
  #isPaused = false
  #isHeld = true
  #isStopping = false
  #isRestarting = false
  #nowMs = 0
  #upSinceMs = never
  #spawnAtMs = never
  #killAtMs = never

  get state(): ProcessState {
    if (this.pid === null) return 'down'
    if (this.#isPaused) return 'paused'
    return this.#upSinceMs === never ? 'starting' : 'up'
  }

  get shouldStayDown(): boolean {
    return this.#isHeld || this.#isStopping
  }

  start(): void {
    if (!this.#require(this.pid === null && !this.#isStopping)) return
    this.#isHeld = false
    this.#spawn()
  }

  kill(keepDown: boolean): void {
    if (!this.#require(this.pid !== null || (keepDown && this.#spawnAtMs !== never))) return
    this.#isHeld = keepDown
    this.#spawnAtMs = never
    if (this.pid === null) return

    this.#earlyCrashCount = 0
    this.#sendKill()
  }

  pause(): void {
    if (!this.#require(this.pid !== null && !this.#isPaused)) return
    this.#isPaused = true
    this.events.push(`SIGSTOP ${this.pid}`)
  }

  resume(): void {
    if (!this.#require(this.state === 'paused')) return
    this.#isPaused = false
    this.events.push(`SIGCONT ${this.pid}`)
  }

  restart(): void {
    if (!this.#require(this.pid !== null)) return
    this.#isRestarting = true
    this.#terminate()
  }

  stop(isForced: boolean): void {
    this.#isStopping = true
    this.#spawnAtMs = never
    if (this.pid === null) return

    if (isForced) this.#sendKill()
    else this.#terminate()
  }

  respond(): void {
    if (this.state !== 'starting') return
    this.#upSinceMs = this.#nowMs
    if (this.crashCount > 0) this.events.push(`up ${this.pid}`)
  }

  exit(reason: string): void {
    if (this.pid === null) return

    const wasRestarting = this.#isRestarting
    this.pid = null
    this.#killAtMs = never
    this.#isRestarting = false
    if (!wasRestarting && !this.#isStopping) this.events.push(`logged: ${reason}`)
    if (this.shouldStayDown) return

    if (wasRestarting) this.#spawn()
    else this.#restartAfterCrash(reason)
  }

  wait(durationMs: number): void {
    const endMs = this.#nowMs + durationMs
    while (Math.min(this.#spawnAtMs, this.#killAtMs) <= endMs) {
      this.#nowMs = Math.min(this.#spawnAtMs, this.#killAtMs)
      if (this.pid === null) this.#spawn()
      else this.#sendKill()
    }

    this.#nowMs = endMs
  }

  #restartAfterCrash(reason: string): void {
    if (this.#nowMs - this.#upSinceMs >= minStableUptimeMs) this.#earlyCrashCount = 0
    const delayMs = restartDelaysMs[this.#earlyCrashCount++] ?? maxRestartDelayMs
    this.crashCount++
    this.events.push(`${reason}, restart in ${delayMs}`)

    if (delayMs === 0) this.#spawn()
    else this.#spawnAtMs = this.#nowMs + delayMs
  }

  #spawn(): void {
    this.pid = ++this.#lastPid
    this.#isPaused = false
    this.#upSinceMs = never
    this.#spawnAtMs = never
    this.events.push(`spawn ${this.pid}`)
  }

  #terminate(): void {
    if (this.#killAtMs === never) this.events.push(`SIGTERM ${this.pid}`)
    this.events.push(`SIGCONT ${this.pid}`)
    this.#killAtMs = Math.min(this.#killAtMs, this.#nowMs + shutdownGracePeriodMs)
  }

  #sendKill(): void {
    this.events.push(`SIGKILL ${this.pid}`)
    this.exit('was killed by SIGKILL')
  }

  #require(isAllowed: boolean): boolean {
    if (!isAllowed) this.events.push('WRONG_STATE')
    return isAllowed
  }
}
