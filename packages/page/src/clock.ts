import { signal } from '@preact/signals'

export const dayMs = 86_400_000

/** The time on the shop's clock, in ms since 1970. This clock decides when the time to pay for an order is over. */
export const now = signal(Date.now())
let aheadMs = 0

export function setClock(shopMs: number): void {
  aheadMs = shopMs - Date.now()
  now.value = shopMs
}
setInterval(() => {
  now.value = Date.now() + aheadMs
}, 1000)
