import type { CheckoutPageKind } from '@bazaar/contract'

export function CheckoutPage({ kind }: { kind: CheckoutPageKind }) {
  return <div class="page" data-kind={kind} />
}
