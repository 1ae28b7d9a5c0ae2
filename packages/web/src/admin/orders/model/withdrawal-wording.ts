import type { OrderWithBuyer, Withdrawal } from '@bazaar/contract'
import { listWithdrawals } from '@bazaar/contract/rules/order-status'
import { t } from '../../../shared/i18n.ts'
import { formatDay } from './order-times.ts'

/** Says what the customer withdrew from, leaving out what was resolved before their latest withdrawal. */
export function listWithdrawalSentences(order: OrderWithBuyer): string[] {
  const unresolved = listWithdrawals(order.payment).filter(({ isSettled }) => !isSettled)

  return unresolved.map(withdrawal => {
    const date = formatDay(Date.parse(withdrawal.at))
    if (!withdrawal.isPartial) return t('The customer withdrew from the contract on {date}.', { date })

    return t('The customer withdrew from part of the order on {date}: {items}.', {
      date,
      items: quoteWithdrawnItems(order, withdrawal),
    })
  })
}

export function quoteWithdrawnItems({ withdrawnItems }: OrderWithBuyer, { at }: Withdrawal): string {
  const items = withdrawnItems?.find(named => named.at === at)?.items
  return items === undefined ? t('details erased') : t('“{items}”', { items })
}
