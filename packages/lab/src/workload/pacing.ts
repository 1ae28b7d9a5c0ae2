import { setTimeout as sleep } from 'node:timers/promises'

/** A run ends when each client has made this many iterations, or after this many seconds. */
export type RunLength = { iterations: number; seconds: number }

/** Waits until the next iteration may start. Returns the time to measure latency from, or null if the run is over. */
export type Pacer = () => Promise<number | null> | number | null

/** Closed-loop pacing for one client: its next iteration starts as soon as the previous one is done. */
export function createClosedLoopPacer({ iterations, seconds }: RunLength, startedAt: number): Pacer {
  const endsAt = startedAt + seconds * 1000
  let remaining = iterations

  return () => {
    if (remaining <= 0 || performance.now() >= endsAt) return null
    remaining -= 1
    return performance.now()
  }
}

/** A timer may fire up to this many ms late. That delay is not the shop's fault, so it is left out of the latency. */
export const maxTimerDelayMs = 2

/** How often a client that waits for its next start checks whether the run has been stopped. */
const stopCheckIntervalMs = 500

/**
 * Open-loop pacing: iterations start at a fixed rate, on any free client. If all clients are busy, an iteration starts
 * late, but its latency counts from its scheduled start. This avoids "coordinated omission" (Gil Tene, wrk2).
 */
export function createOpenLoopPacer(
  { iterations, seconds }: RunLength,
  startedAt: number,
  ratePerSecond: number,
  clients: number,
  isStopped = (): boolean => false,
) {
  const plannedCount = Math.min(iterations * clients, Math.max(1, Math.floor(seconds * ratePerSecond)))
  const getScheduledTime = (iteration: number) => startedAt + (iteration * 1000) / ratePerSecond
  let startedCount = 0
  let lateCount = 0

  return {
    /** How long the run lasts, in ms, if the shop is fast enough for the planned rate. */
    plannedMs: Math.min(seconds * 1000, (plannedCount * 1000) / ratePerSecond),
    /** How many iterations started later than planned, because every client was busy. */
    lateStarts: () => lateCount,
    *missedStarts() {
      for (let iteration = startedCount; iteration < plannedCount; iteration += 1) yield getScheduledTime(iteration)
    },
    async next(): Promise<number | null> {
      // The run ends on time, even if the shop cannot keep up.
      if (startedCount >= plannedCount || performance.now() >= startedAt + seconds * 1000) return null

      const scheduledAt = getScheduledTime(startedCount++)
      let waitMs = scheduledAt - performance.now()
      if (startedCount > 1 && -waitMs > maxTimerDelayMs) lateCount += 1
      if (waitMs <= 0) return scheduledAt

      while (waitMs > 2 * stopCheckIntervalMs) {
        await sleep(stopCheckIntervalMs)
        if (isStopped()) return null
        waitMs = scheduledAt - performance.now()
      }

      await sleep(Math.max(0, waitMs))
      const now = performance.now()
      return now - scheduledAt <= maxTimerDelayMs ? now : scheduledAt
    },
  }
}
