import { isLoopbackUrl } from '@bazaar/contract/util/loopback'
import { computed } from '@preact/signals'
import { shopInfo } from './shop-info.ts'

export const baseUrl = new URL('.', location.href).href

/** The URL at which other devices can reach the shop, or null if it's only reachable from this computer. */
export const externalUrl = computed(() => {
  const { publicUrl, address } = shopInfo.value ?? {}
  const urls = publicUrl === undefined ? [baseUrl, address && `${address}/`] : [`${publicUrl}/`, baseUrl]
  return urls.find(url => url && !isLoopbackUrl(url)) ?? null
})
