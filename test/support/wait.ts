import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'

/** Only there to end a hang, so it's long enough for a very busy machine. */
const defaultTimeoutMs = 60_000
const minPauseMs = 10
const maxPauseMs = 100

type PollResult<T> = T | false | null | undefined

/** Polls until the result isn't false, null or undefined, and returns it. A timeout's error has `description`. */
export async function waitFor<T>(
  description: string,
  poll: () => PollResult<T> | Promise<PollResult<T>>,
  timeoutMs = defaultTimeoutMs,
): Promise<T> {
  const startedAtMs = performance.now()

  for (;;) {
    const result = poll()
    const value = await result
    if (value !== false && value !== null && value !== undefined) return value

    const waitedMs = performance.now() - startedAtMs
    if (waitedMs > timeoutMs) throw new Error(`timed out after ${timeoutMs} ms waiting for: ${description}`)

    // An asynchronous poll usually sends a request, which takes CPU time from the process that the test waits for.
    const backoffMs = result instanceof Promise ? Math.min(waitedMs / 5, maxPauseMs) : 0
    await sleep(Math.max(backoffMs, minPauseMs))
  }
}

/** How long Node.js takes to start and exit on an idle machine with two cores. */
const idleNodeStartupMs = 35

/**
 * Returns how many times slower than an idle machine this one is right now, and at least 1. Speed goals assume an idle
 * machine. Restart times are mostly Node.js startup, so that's what this measures, as the median of five runs.
 */
export function measureSlowdown(): number {
  const durationsMs = Array.from({ length: 5 }, () => {
    const startedAtMs = performance.now()
    spawnSync(process.execPath, ['-e', '0'], { env: { ...process.env, NODE_OPTIONS: '' } })
    return performance.now() - startedAtMs
  })
  const medianMs = durationsMs.sort((a, b) => a - b)[2] as number

  return Math.max(1, medianMs / idleNodeStartupMs)
}
