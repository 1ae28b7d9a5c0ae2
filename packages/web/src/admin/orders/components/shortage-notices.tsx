import { t } from '../../../shared/i18n.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'
import { buildHref } from '../../state/router.ts'
import { userCan } from '../../state/shop-info.ts'
import { Button } from '../../ui/button.tsx'
import { Notice } from '../../ui/layout.tsx'
import { fetchReservedOrders } from '../model/open-orders.ts'
import { ordersToShip } from '../model/order-cache.ts'
import { countOrderedUnits, describeShortage, shortages } from '../model/shortages.ts'
import { askForCount } from './count-dialog.tsx'

const maxLinkedOrders = 50

/** Shows each shortage with the orders that wait for its product. */
export const ShortageNotices = () => (shortages.value.size > 0 ? <ShortageList /> : null)

function ShortageList() {
  const canSeeOrders = userCan('orders')
  const { data: reserved, error } = useAsyncData(
    async () => (canSeeOrders ? fetchReservedOrders() : null),
    [shortages.value],
  )
  const openOrders = [...ordersToShip.value, ...(reserved ?? [])]

  return Array.from(shortages.value, ([name, shortage]) => {
    const waiting = openOrders.filter(order => countOrderedUnits(order, name) > 0)
    const numbers = [...new Set(waiting.map(({ number }) => number))].sort((a, b) => a - b)
    const isCounted = shortage.units !== null
    const isAwaited = reserved === null || numbers.length > 0

    return (
      <Notice key={name} title={describeShortage(shortage)}>
        {isCounted && (
          <p>
            {!isAwaited
              ? t('No order waits for it anymore. Count it, or the shortage is deducted from your next delivery.')
              : t('It’s now sold out. Add stock, or cancel some of its orders.')}
          </p>
        )}
        {numbers.length > 0 && (
          <p class="row wrap">
            {t('Affected orders:')}
            {numbers.slice(0, maxLinkedOrders).map(number => (
              <a key={number} href={buildHref('orders', number)}>{`#${number}`}</a>
            ))}
            {numbers.length > maxLinkedOrders && '…'}
          </p>
        )}
        {error && <p>{t('Couldn’t load the affected orders. Search Orders for this product.')}</p>}
        {!canSeeOrders && <p>{t('Ask someone with the Orders permission to check its orders.')}</p>}
        <Button
          variant="link"
          onClick={() => askForCount(name)}
          label={isCounted && isAwaited ? t('Mark as found') : t('Count this product')}
        />
      </Notice>
    )
  })
}
