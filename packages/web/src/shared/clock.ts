import { signal } from '@preact/signals'

export const dayMs = 86_400_000

/** The server's current time, in ms since the epoch. Payment deadlines follow the server's clock, not the browser's. */
export const serverNow = signal(Date.now())
let clockOffsetMs = 0

export function syncServerClock(serverTimeMs: number): void {
  clockOffsetMs = serverTimeMs - Date.now()
  serverNow.value = serverTimeMs
}

setInterval(() => {
  serverNow.value = Date.now() + clockOffsetMs
}, 1000)
