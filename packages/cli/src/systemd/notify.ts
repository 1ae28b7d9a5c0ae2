/** What `bazaar up` tells systemd about its start. Without systemd, these functions do nothing. */
import { spawnSync } from 'node:child_process'

/** How often a starting supervisor asks for more time. */
const extensionIntervalMs = 60_000

/** How long systemd then waits for the next message, before it takes the supervisor for hung. */
const extensionMs = 10 * 60_000

/** Keeps the unit's `TimeoutStartSec` from ending the start until the signal aborts. The caller must limit the wait. */
export function extendStartTimeout(signal: AbortSignal): void {
  const extend = (): void => notify(`EXTEND_TIMEOUT_USEC=${extensionMs * 1000}`)
  extend()

  const timer = setInterval(extend, extensionIntervalMs)
  signal.addEventListener('abort', () => clearInterval(timer))
}

export function notifyReady(): void {
  notify('--ready')
}

function notify(message: string): void {
  if (process.env.NOTIFY_SOCKET !== undefined) spawnSync('systemd-notify', [message], { stdio: 'ignore' })
}
