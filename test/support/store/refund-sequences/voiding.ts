/** Going live voids test orders and practice sales, whatever has happened to them. That ends a sequence. */
import { createVoidUpdate } from '../../../../apps/frontend/src/features/online-store/payments/settlement.ts'
import { isRegisterOrder } from '../../../../packages/web/src/admin/orders/model/order-helpers.ts'
import { voidPracticeSales } from '../../../../packages/web/src/admin/sales/void-practice-sales.ts'
import { checkVoidOrder } from './checks.ts'
import type { Step } from './step.ts'

export async function voidAndCheck({ shop, books, order, note }: Omit<Step, 'random' | 'earlierOrder'>): Promise<void> {
  if (!books.sale.isOnline && !isRegisterOrder(order)) return

  const kind = books.sale.isOnline ? 'test order' : 'practice sale'
  if (books.refunded > 0 && books.left > 0) note(`void a partly refunded ${kind}`)
  if (books.till.some(({ method }) => method !== books.sale.method)) note(`void a ${kind} refunded by another method`)
  if (books.unconfirmed) note('void a test order while a refund is unconfirmed')

  if (books.sale.isOnline) {
    await shop.settler.update(1, createVoidUpdate)
  } else {
    // The owner tries again if the live key is rejected.
    await voidPracticeSales([1])
    await voidPracticeSales([1])
  }

  shop.stripe.answer = 'succeeded'
  await shop.settle()
  await checkVoidOrder(shop, books)
}
