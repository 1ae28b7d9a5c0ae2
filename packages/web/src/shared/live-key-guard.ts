import { setRequestGuard } from './api.ts'
import { t } from './i18n.ts'

/** A secret or restricted Stripe key for live mode. Its length tells it from a SKU such as `desk_live_edge`. */
const liveKeyPattern = /[sr]k_live_[A-Za-z0-9]{16}/

/** For a page that isn't a secure context, which means that it came over plain HTTP from another computer. */
export const explainUnsafeKey = (): string =>
  t(
    'A live Stripe key can’t be sent without HTTPS, because others on the network could read it. Give the shop a domain with HTTPS first. For the steps, see docs/operations/https.md in Bazaar’s repository or installed package.',
  )

/** A key that is still in the clipboard is easily pasted into the wrong field, such as a search or a password. */
export function installLiveKeyGuard(): void {
  setRequestGuard(parts => {
    const hasLiveKey = parts.some(part => typeof part === 'string' && liveKeyPattern.test(part))
    return hasLiveKey && !isSecureContext ? explainUnsafeKey() : null
  })
}
