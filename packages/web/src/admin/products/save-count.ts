import { limitCountToAvailable } from '@bazaar/products'
import { apiGet } from '../../shared/api.ts'
import { getProductPath, saveStockCount } from '../state/product-api.ts'
import { findCountsSince, retryIfCorrected } from '../state/stock-corrections.ts'

/** Saves a count, but removes no more units than are available. Returns how many units the open orders are short. */
export async function saveCountDownToZero(name: string, counted: number, seen: number, since: string): Promise<number> {
  let shortage = 0

  const save = async () => {
    // If someone else has counted this product meanwhile, their correction must not be applied twice.
    const { sum, total } = await findCountsSince(name, since)
    const expected = seen + sum
    const { data: product } = await apiGet(getProductPath(name))

    const count = limitCountToAvailable(counted, expected, product.quantity)
    shortage = count.shortage
    await saveStockCount({ name, ...count.body, ifCorrections: total })
  }

  // A sale between the read and the save leaves fewer units to remove.
  await retryIfCorrected(save, ['CHANGED', 'OUT_OF_STOCK'])
  return shortage
}
