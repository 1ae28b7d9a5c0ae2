import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger } from '../state/format.ts'
import { getProductTitle } from '../state/product-state.ts'
import { buildHref } from '../state/router.ts'
import { userCan } from '../state/shop-info.ts'
import { Notice } from '../ui/layout.tsx'
import { fetchOpenOrders } from './open-orders.ts'
import { getUnreturnedLines } from './order-helpers.ts'

/** Names the open orders that a count found too few units for. `shortages` has the missing units by product name. */
export function ShortageNotices({ shortages }: { shortages: ReadonlyMap<string, number> }) {
  const [orders, setOrders] = useState<readonly OrderDetails[]>([])
  const { run, error } = useAction()
  const canSeeOrders = userCan('orders')

  useEffect(() => {
    if (canSeeOrders) void run(async () => setOrders(await fetchOpenOrders()))
  }, [shortages])

  return Array.from(shortages, ([name, units]) => {
    const affected = orders.filter(order => getUnreturnedLines(order).some(line => line.name === name))
    const values = { product: getProductTitle(name), units: formatInteger(units) }

    return (
      <Notice key={name} isAlert title={t('{product}: {units} too few for open orders.', values)}>
        <p>
          {t('It’s now sold out. Count it again when more arrive, or if one of its orders is canceled or expires.')}
        </p>
        {affected.length > 0 && (
          <p class="row wrap">
            {t('Affected orders:')}
            {affected.map(({ number }) => (
              <a key={number} href={buildHref('orders', number)}>{`#${number}`}</a>
            ))}
          </p>
        )}
        {error && <p>{t('Couldn’t load the affected orders. Search Orders for this product.')}</p>}
        {!canSeeOrders && <p>{t('Ask someone with the Orders permission to check its orders.')}</p>}
      </Notice>
    )
  })
}
