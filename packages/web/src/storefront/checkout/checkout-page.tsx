import type { CheckoutPageKind } from '@bazaar/contract'
import { CartPage } from './cart-page.tsx'
import { BuyerOrderPage } from './order-page.tsx'
import { WithdrawalPage } from './withdrawal-page.tsx'

const checkoutPages = { cart: CartPage, order: BuyerOrderPage, withdraw: WithdrawalPage }

/** These pages depend on what the browser has stored, so the server doesn't render them. */
export function CheckoutPage({ kind }: { kind: CheckoutPageKind }) {
  const Page = checkoutPages[kind]
  return <Page />
}
