import type { Alert } from '@bazaar/contract'
import { computed, effect, signal } from '@preact/signals'
import { ApiRequestError, requestOnce, startPolling } from '../../shared/api.ts'
import { shopInfo } from './shop-info.ts'

/** How soon a new problem appears. A screen that resolves one calls `refreshAlerts` instead of waiting. */
const alertsPollIntervalMs = 10_000

/** What needs this user's attention, most urgent first. While the shop doesn't respond, the last list stays. */
export const alerts = signal<readonly Alert[]>([])

/** Who is signed in, or null for a guest. The list depends on it. */
const user = computed(() => {
  const { may = [], isOwner, by } = shopInfo.value ?? {}
  return may.length === 0 ? null : JSON.stringify([by, isOwner, may])
})

let latestRequest = 0

export async function refreshAlerts(): Promise<void> {
  if (user.peek() === null) return

  const request = ++latestRequest
  const response = await requestOnce('GET', '/alerts', { isPoll: true })
  if (request === latestRequest && !(response instanceof ApiRequestError)) alerts.value = response.data
}

effect(() => {
  // Nothing that the previous user could see may stay, or arrive late.
  latestRequest++
  alerts.value = []

  return user.value === null ? undefined : startPolling(alertsPollIntervalMs, refreshAlerts)
})
