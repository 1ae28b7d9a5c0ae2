import { computed } from '@preact/signals'
import { shopInfo } from './shop-info.ts'

export const baseUrl = new URL('.', location.href).href
const isLoopbackUrl = (url: string): boolean => /^https?:\/\/(localhost|127\.|\[::1\])/.test(url)

/** The URL at which other devices can reach the shop, or null if it's only reachable from this computer. */
export const externalUrl = computed(() => {
  const { publicUrl, address } = shopInfo.value ?? {}
  const urls = publicUrl === undefined ? [baseUrl, `${address}/`] : [`${publicUrl}/`, baseUrl]
  return urls.find(url => !isLoopbackUrl(url)) ?? null
})
