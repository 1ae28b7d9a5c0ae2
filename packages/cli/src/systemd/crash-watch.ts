/** Finds out whether a starting shop's units crash so persistently that there's no point in waiting for it. */
import { spawnSync } from 'node:child_process'
import { type DeployedUnits, getServiceName, getUnitName, recoveredUptimeMs } from '@bazaar/cluster'
import { plannedRestartStatus } from '@bazaar/contract'

/** A process counts as broken once it has crashed this many times in a row, over at least this long. */
const minCrashCount = 5
const minCrashSpanMs = 10_000

/** Reading the journal takes CPU time, which a small instance needs for the shop's start. */
const readIntervalMs = 1000
const readTimeoutMs = 10_000
const maxJournalEntries = 1000

/** The ID of systemd's message "Main process exited", from its catalog. */
const processExitMessageId = '98e322203f7a4ed290d09fe03c09fe15'

export interface ProcessExit {
  unit: string
  /** The exit status, or the number of the signal that killed the process. */
  status: number
  /** The time on the monotonic clock, which doesn't jump when a new instance sets its date. */
  atMs: number
}

export interface CrashWatchDeps {
  now: () => number
  readExits: () => ProcessExit[]
}

const defaultDeps: CrashWatchDeps = {
  // systemd and `hrtime` read the same clock.
  now: () => Number(process.hrtime.bigint()) / 1e6,
  readExits: readProcessExits,
}

/** Counts only the crashes after its creation, because earlier ones may be the previous commit's. */
export class CrashWatch {
  readonly #units: Pick<DeployedUnits, 'processNames' | 'usesDatabase'>
  readonly #deps: CrashWatchDeps
  readonly #startedAtMs: number
  #readAtMs: number

  constructor(units: Pick<DeployedUnits, 'processNames' | 'usesDatabase'>, deps = defaultDeps) {
    this.#units = units
    this.#deps = deps
    this.#startedAtMs = deps.now()
    this.#readAtMs = this.#startedAtMs
  }

  /** Throws if processes keep crashing, and the shop can't open without them. */
  assertShopCanOpen(): void {
    const nowMs = this.#deps.now()
    if (nowMs - this.#readAtMs < readIntervalMs) return
    this.#readAtMs = nowMs

    const crashes = this.#deps
      .readExits()
      .filter(({ status, atMs }) => atMs >= this.#startedAtMs && status !== 0 && status !== plannedRestartStatus)
    const isCrashing = (name: string) => {
      const timesMs = crashes.filter(({ unit }) => unit === `${getUnitName(name)}.service`).map(({ atMs }) => atMs)
      return keepsCrashing(timesMs, nowMs)
    }

    const blockers = [...Map.groupBy(this.#units.processNames, getServiceName)].flatMap(([service, names]) => {
      const crashing = names.filter(isCrashing)
      const needsMajority = service === 'order' && !this.#units.usesDatabase
      const neededCount = needsMajority ? Math.floor(names.length / 2) + 1 : 1
      return names.length - crashing.length < neededCount ? crashing : []
    })
    if (blockers.length === 0) return

    throw new Error(`not ready, because ${blockers.join(', ')} ${blockers.length === 1 ? 'keeps' : 'keep'} crashing`)
  }
}

/** Looks only at the crashes since the process last stayed up for a while. The times are in ascending order. */
function keepsCrashing(timesMs: readonly number[], nowMs: number): boolean {
  const lastRecovery = timesMs.findLastIndex((atMs, index) => (timesMs[index + 1] ?? nowMs) - atMs >= recoveredUptimeMs)
  const streak = timesMs.slice(lastRecovery + 1)

  return streak.length >= minCrashCount && Math.max(...streak) - Math.min(...streak) >= minCrashSpanMs
}

/**
 * Reads the exits from the journal, because a unit's `NRestarts` includes planned restarts. If the journal can't be
 * read, no crash is known, so the shop gets all of its time.
 */
export function readProcessExits(): ProcessExit[] {
  const filter = ['--boot', `--lines=${maxJournalEntries}`, '_PID=1', `MESSAGE_ID=${processExitMessageId}`]
  const format = ['--output=json', '--output-fields=UNIT,EXIT_STATUS', '--no-pager', '--quiet']
  const { status, stdout } = spawnSync('journalctl', [...format, ...filter], {
    encoding: 'utf8',
    timeout: readTimeoutMs,
  })
  if (status !== 0) return []

  return (stdout.match(/^\{.*\}$/gm) ?? []).map(line => {
    const entry = JSON.parse(line) as Record<'UNIT' | 'EXIT_STATUS' | '__MONOTONIC_TIMESTAMP', string>
    return { unit: entry.UNIT, status: Number(entry.EXIT_STATUS), atMs: Number(entry.__MONOTONIC_TIMESTAMP) / 1e3 }
  })
}
