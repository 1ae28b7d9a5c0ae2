import { computed, effect, signal, untracked } from '@preact/signals'
import { apiGet, startPolling } from '../shared/api.ts'
import type { StorefrontProduct, StoreSettingsResponse } from '../shared/store-types.ts'
import { shopInfo } from './shop-state.ts'

/** How soon a tab notices that another tab changed the store's name, logo, or mode. */
const storePollIntervalMs = 30_000

/** Images seldom change, and their list is as long as the catalog. */
const imagePollIntervalMs = 5 * 60_000

/** The online store's settings and state, or null until they have loaded. Only the owner receives all of them. */
export const storeInfo = signal<StoreSettingsResponse | null>(null)

export const isTestMode = computed(() => storeInfo.value?.isTest === true && storeInfo.value.state !== 'none')

/** The URL of each product's image, by SKU. */
export const productImages = signal<ReadonlyMap<string, string>>(new Map())

let startedLoads = 0
let latestAppliedLoad = 0

/** Call this after changing the store's settings. */
export async function loadStoreInfo(): Promise<void> {
  const load = ++startedLoads
  const { data } = await apiGet<{ data: StoreSettingsResponse }>('/store')

  // A slow response from before a change must not replace a newer one.
  if (load < latestAppliedLoad) return
  latestAppliedLoad = load
  storeInfo.value = data
}

async function loadProductImages(): Promise<void> {
  const { data: listings } = await apiGet<{ data: StorefrontProduct[] }>('/store/products')
  productImages.value = new Map(listings.flatMap(({ name, picture }) => (picture ? [[name, picture]] : [])))
}

export function watchStoreInfo(): void {
  // This restarts when the user signs in or out, because the response depends on who asks.
  effect(() =>
    shopInfo.value === null ? undefined : untracked(() => startPolling(storePollIntervalMs, loadStoreInfo)),
  )

  const isShopLoaded = computed(() => shopInfo.value?.isLoaded === true)
  effect(() => (isShopLoaded.value ? untracked(() => startPolling(imagePollIntervalMs, loadProductImages)) : undefined))
}
