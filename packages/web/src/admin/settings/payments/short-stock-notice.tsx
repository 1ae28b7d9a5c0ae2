import { apiGet } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'
import { getCommittedUnits, getProductTitle } from '../../state/product-state.ts'
import { findShortProducts } from '../../state/short-counts.ts'
import { Notice } from '../../ui/layout.tsx'

async function fetchShortProducts(): Promise<string[]> {
  const { data } = await apiGet('/products')
  return findShortProducts(data.filter(product => product.quantity === 0 && getCommittedUnits(product) > 0))
}

/** Voiding test orders always restocks their items, so this asks for a recount of products that a count left short. */
export function ShortStockNotice() {
  const { data: names, error } = useAsyncData(fetchShortProducts, [])
  if (error !== null)
    return <Notice isAlert title={t('Couldn’t check whether a count found too few for open orders')} />
  if (!names?.length) return null

  const products = names.map(getProductTitle).join(', ')
  return (
    <Notice isAlert title={t('The last count found too few for open orders: {products}.', { products })}>
      {t('Voiding could put units on sale that don’t exist, so count again right afterward.')}
    </Notice>
  )
}
