/** All code that waits takes a clock as an argument, so that the simulator can replay a run exactly. */
export interface Clock {
  /** Milliseconds since an arbitrary starting point. Never decreases. */
  now(): number
  /** Calls `callback` once, after `delayMs`. */
  setTimer(callback: () => void, delayMs: number): Timer
  clearTimer(timer: Timer): void
}

export type Timer = unknown

/** The real clock. Its timers keep the process running until they fire. */
export const systemClock: Clock = {
  now: () => performance.now(),
  setTimer: (callback, delayMs) => setTimeout(callback, delayMs),
  clearTimer: timer => clearTimeout(timer as NodeJS.Timeout),
}

/** Resolves after `delayMs`, or when the signal aborts. Never rejects. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    if (signal?.aborted) return resolve()

    const finish = () => {
      clock.clearTimer(timer)
      signal?.removeEventListener('abort', finish)
      resolve()
    }

    const timer = clock.setTimer(finish, delayMs)
    signal?.addEventListener('abort', finish)
  })
}

/** Resolves or rejects like `promise`, or resolves with undefined after `timeoutMs`. The work itself goes on. */
export function waitAtMost<Result>(
  clock: Clock,
  timeoutMs: number,
  promise: Promise<Result>,
): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(() => resolve(undefined), timeoutMs)
    promise.finally(() => clock.clearTimer(timer)).then(resolve, reject)
  })
}

/** Like `setInterval`, but calls `getDelayMs` before each wait. Returns a function that stops the timer. */
export function setDynamicInterval(clock: Clock, getDelayMs: () => number, callback: () => void): () => void {
  let timer: Timer

  const scheduleNext = () => {
    timer = clock.setTimer(() => {
      scheduleNext()
      callback()
    }, getDelayMs())
  }

  scheduleNext()
  return () => clock.clearTimer(timer)
}

export interface BackoffOptions {
  readonly initialMs: number
  readonly maxMs: number
}

/** Exponential backoff: the delay after this many consecutive failures (1 or more). */
export function backoffDelayMs(failures: number, { initialMs, maxMs }: BackoffOptions): number {
  return Math.min(initialMs * 2 ** (failures - 1), maxMs)
}

/** The delay before the next poll: a fraction (`share`) of the time waited so far, between `initialMs` and `maxMs`. */
export function pollDelayMs(waitedMs: number, { initialMs, maxMs, share }: BackoffOptions & { share: number }): number {
  return Math.min(Math.max(waitedMs * share, initialMs), maxMs)
}

/** Polls get less frequent over time, because frequent polls would add load to a server that is already slow. */
const pollSchedule = { initialMs: 10, maxMs: 250, share: 1 / 50 }

/** Polls until `condition` returns something other than null or false, and returns it. Returns null on timeout. */
export async function pollUntil<T>(
  condition: () => T | false | null | Promise<T | false | null>,
  timeoutMs: number,
): Promise<T | null> {
  const startedAt = performance.now()
  for (;;) {
    const value = await condition()
    if (value !== null && value !== false) return value

    const elapsedMs = performance.now() - startedAt
    if (elapsedMs >= timeoutMs) return null
    await sleep(systemClock, pollDelayMs(elapsedMs, pollSchedule))
  }
}
