import type { SupervisorNotice } from '@bazaar/cluster'

/** How many consecutive crashes of a process are reported. The count resets after `crashCountResetMs` without one. */
const maxReportedCrashes = 3
const crashCountResetMs = 60_000

/** Returns a function that turns a supervisor event into a log line, or into null if the process is in a crash loop. */
export function createEventFormatter(): (notice: SupervisorNotice, nowMs: number) => string | null {
  const crashes = new Map<string, { count: number; lastCrashMs: number }>()

  const countRecentCrashes = (name: string, nowMs: number) => {
    const history = crashes.get(name)
    return history === undefined || nowMs - history.lastCrashMs > crashCountResetMs ? 0 : history.count
  }

  return (notice, nowMs) => {
    const { name } = notice
    if (notice.type === 'node') return `node ${name} ${notice.description}`
    if (notice.type === 'leader') return `${name} is the leader (term ${notice.term})`
    if (notice.type === 'up') {
      return countRecentCrashes(name, nowMs) > maxReportedCrashes ? null : `${name} is back (pid ${notice.pid})`
    }

    const count = countRecentCrashes(name, nowMs) + 1
    crashes.set(name, { count, lastCrashMs: nowMs })
    if (count > maxReportedCrashes) return null

    const crash = `${name} ${notice.exitReason}`
    const lastError = notice.lastError === '' ? '' : `; last error: ${notice.lastError}`
    const detail = notice.advice === undefined ? lastError : `; ${notice.advice}`
    if (count === maxReportedCrashes)
      return `${crash} again; restarts will continue silently, see ${notice.log}${detail}`

    const delay = notice.restartInMs === 0 ? '' : ` in ${notice.restartInMs} ms`
    return `${crash}; restarting${delay}${detail}`
  }
}
