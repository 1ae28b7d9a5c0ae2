import { effect, signal } from '@preact/signals'
import { apiGet, startPolling } from '../shared/api.ts'
import type { StorefrontProduct, StoreSettingsResponse } from '../shared/store-types.ts'
import { shopInfo } from './shop-state.ts'

/** How soon a tab notices that another tab changed the store's name, logo, mode, or product images. */
const storePollIntervalMs = 30_000

/** The online store's settings and state, or null until they have loaded. Only the owner receives all of them. */
export const storeInfo = signal<StoreSettingsResponse | null>(null)

/** The URL of each product's image, by SKU. */
export const productImages = signal<ReadonlyMap<string, string>>(new Map())

/** Call this after changing the store's settings or a product's image. */
export async function loadStoreInfo(): Promise<void> {
  storeInfo.value = (await apiGet<{ data: StoreSettingsResponse }>('/store')).data

  const { data: listings } = await apiGet<{ data: StorefrontProduct[] }>('/store/products')
  productImages.value = new Map(listings.flatMap(({ name, picture }) => (picture ? [[name, picture]] : [])))
}

/** Polling restarts when the user signs in or out, because the response depends on who asks. */
export function watchStoreInfo(): void {
  effect(() => (shopInfo.value === null ? undefined : startPolling(storePollIntervalMs, loadStoreInfo)))
}
