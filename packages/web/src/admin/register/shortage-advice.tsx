import { useEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { fetchOpenOrders } from '../orders/model/open-orders.ts'
import { reloadOnChange } from '../state/changes.ts'
import { buildHref } from '../state/router.ts'

const maxListedOrders = 5
const minReloadIntervalMs = 2000

/** Says how to record a sale that the shop has too few units for. A stock correction could invent a unit. */
export function ShortageAdvice({ names }: { names: readonly string[] }) {
  const [orderNumbers, setOrderNumbers] = useState<readonly number[] | null>(null)

  useEffect(
    () =>
      reloadOnChange(minReloadIntervalMs, async () => {
        const rivals = await fetchOpenOrders(names, maxListedOrders)
        setOrderNumbers(rivals.map(({ number }) => number))
      }),
    [names.join('\n')],
  )

  if (orderNumbers === null) return <p>{t('Checking for other orders with these items…')}</p>
  if (orderNumbers.length === 0) {
    return <p>{t('If you handed over the items, record the sale. If it’s rejected again, correct the stock first.')}</p>
  }

  return (
    <>
      <p class="row wrap">
        {t('Unshipped orders with these items:')}
        {orderNumbers.map(number => (
          <a key={number} href={buildHref('orders', number)}>{`#${number}`}</a>
        ))}
      </p>
      <p>
        {t('Cancel an order that you can’t fill, and then record the sale. Correct the stock only if you have more.')}
      </p>
    </>
  )
}
