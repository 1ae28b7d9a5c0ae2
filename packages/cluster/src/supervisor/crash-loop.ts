/** Decides when a process "keeps crashing", both under the supervisor and under systemd. */

const minCrashCount = 3

/** A process that has stayed up for this long has recovered from its crashes. */
export const recoveredUptimeMs = 15_000

const crashLoopText = 'keeps crashing'

/** Returns the `trouble` of a process that keeps crashing, or null. `exitReason` is empty if it's unknown. */
export function describeCrashLoop(crashCount: number, uptimeMs: number, exitReason: string): string | null {
  if (crashCount < minCrashCount || uptimeMs >= recoveredUptimeMs) return null

  const text = `${crashLoopText} (${crashCount} times so far)`
  return exitReason === '' ? text : `${text}: it ${exitReason}`
}

export function isCrashLooping({ trouble }: { trouble: string | null }): boolean {
  return trouble?.startsWith(crashLoopText) === true
}
