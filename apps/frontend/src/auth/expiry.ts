import { dayMs, maxGracePeriodSeconds } from '@bazaar/contract'

/** The longest that a sign-in link or a replaced token can have left, with a day for clocks that differ. */
const maxRemainingMs = maxGracePeriodSeconds * 1000 + dayMs

/** Whether a sign-in link or a replaced token still works. One that ends too late was made under a wrong clock. */
export function isUnexpired(until: number, now: number): boolean {
  return now <= until && until - now <= maxRemainingMs
}
