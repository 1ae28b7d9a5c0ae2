import { signal } from '@preact/signals'

export const dayMs = 86_400_000

/** The current time on the server's clock, in ms since 1970. Payment deadlines go by that clock, not the browser's. */
export const serverNow = signal(Date.now())
let aheadMs = 0

export function syncServerClock(shopMs: number): void {
  aheadMs = shopMs - Date.now()
  serverNow.value = shopMs
}

setInterval(() => {
  serverNow.value = Date.now() + aheadMs
}, 1000)
