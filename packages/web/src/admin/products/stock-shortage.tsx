/** A count can find fewer units than open orders need. The server keeps those orders' units in the stock. */
import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { apiGet } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { fetchOpenOrders } from '../orders/open-orders.ts'
import { getUnreturnedLines } from '../orders/order-helpers.ts'
import { formatInteger } from '../state/format.ts'
import { getProductPath, saveStockCount } from '../state/product-api.ts'
import { getProductTitle } from '../state/product-state.ts'
import { buildHref } from '../state/router.ts'
import { userCan } from '../state/shop-info.ts'
import { shortCountReason } from '../state/short-counts.ts'
import { findCountsSince, retryIfCorrected } from '../state/stock-corrections.ts'
import { Notice } from '../ui/layout.tsx'

/** Saves a count, but removes no more units than are available. Returns how many units the open orders are short. */
export async function saveCountDownToZero(name: string, counted: number, seen: number, since: string): Promise<number> {
  let shortage = 0

  const save = async () => {
    // If someone else has counted this product meanwhile, their correction must not be applied twice.
    const { sum, total } = await findCountsSince(name, since)
    const expected = seen + sum
    const { data: product } = await apiGet(getProductPath(name))

    shortage = Math.max(0, expected - counted - product.quantity)
    const reason = shortage > 0 ? shortCountReason : undefined
    await saveStockCount({ name, counted, seen: expected - shortage, ifCorrections: total, reason })
  }

  // A sale between the read and the save leaves fewer units to remove.
  await retryIfCorrected(save, ['CHANGED', 'OUT_OF_STOCK'])
  return shortage
}

/** `shortages` has the missing units by product name. */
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
