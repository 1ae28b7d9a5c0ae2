import type { StoreChange } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { ApiRequestError, apiGet, requestOnce, requestWithRetry } from '../../../shared/api.ts'
import type { StoreSettingsResponse } from '../../../shared/store-types.ts'
import { clearSalesReports } from '../../sales/sales-report.ts'
import { loadShopInfo } from '../../state/shop-state.ts'
import { storeInfo } from '../../state/store-info.ts'

/** How long a change that Stripe or the mail server must accept may take. Both get several slow requests. */
const verifyTimeoutMs = 90_000

/** The store's settings as the owner receives them. */
export interface OwnerSettings extends StoreSettingsResponse {
  isOpen: boolean
  eraseAfterMonths: number | null
}

export type SectionProps = { store: OwnerSettings }

export const storeSettings = signal<OwnerSettings | null>(null)

/** Counts the saves, so that a slow poll can't bring back the settings from before one. */
let saveCount = 0

export async function loadStoreSettings(): Promise<OwnerSettings> {
  const saveCountBefore = saveCount
  const { data } = await apiGet<{ data: OwnerSettings }>('/store')

  // After the owner's session has ended, the response has only the public settings.
  const isComplete = data.isOpen !== undefined
  if (isComplete && saveCount === saveCountBefore) storeSettings.value = data

  return storeSettings.peek() ?? data
}

/** Saves store settings. This bypasses the outbox, which would write a secret key to browser storage. */
export async function saveStoreSettings(body: StoreChange): Promise<void> {
  const needsVerifying = body.key !== undefined || Boolean(body.mail) || Boolean(body.stripeTax)
  const options = { body, timeoutMs: needsVerifying ? verifyTimeoutMs : undefined }
  const { data } = await requestWithRetry<{ data: OwnerSettings }>('PUT', '/store', options)
  saveCount++
  storeSettings.value = data
  storeInfo.value = data

  // Voiding test orders also changes the reports of past days.
  if (body.key !== undefined || body.voidTestOrders) clearSalesReports()
  await loadShopInfo()
}

/** Sends a request that isn't safe or quick to repeat. @throws ApiRequestError */
export async function postOnce<Data>(path: string, timeoutMs: number): Promise<Data> {
  const response = await requestOnce<{ data: Data }>('POST', path, { timeoutMs })
  if (response instanceof ApiRequestError) throw response
  return response.data
}
