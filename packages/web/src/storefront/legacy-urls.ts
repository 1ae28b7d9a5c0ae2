import { decodeOrKeep } from '@bazaar/contract/util/text'
import { storefrontInfo, toStoreUrl } from './state/store-info.ts'

/** A shop without an online store serves the admin at `/`, so saved admin links are redirected to it. */
const adminHashPattern = /^#(shop|pack|orders|day|products|online|access|people|cluster|state|start)\b|^#(code|token)=/

/** Older releases had one page, and emails still link to its fragments. Returns where the current URL leads now. */
export function findLegacyRedirect(isHomePage: boolean): string | null {
  const { hash, search } = location
  if (hash === '#basket') return toStoreUrl('cart')

  const policy = storefrontInfo.value.policies.find(({ title }) => `#page/${title}` === decodeOrKeep(hash))
  if (policy !== undefined) return toStoreUrl(policy.link)
  if (!isHomePage) return null

  if (adminHashPattern.test(hash)) return `shop${hash}`
  if (hash === '#withdraw') return `withdraw${search}`
  return hash === '' && new URLSearchParams(search).has('paid') ? `order${search}` : null
}
