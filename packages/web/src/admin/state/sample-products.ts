import type { Product } from '@bazaar/contract'
import { looksLikeSample, sampleProducts } from '@bazaar/contract/rules/samples'
import { computed } from '@preact/signals'
import { archivedProducts, areProductsLoaded, products } from './product-state.ts'
import { canPlaceOrders, shopInfo, userCan } from './shop-info.ts'

/** The shop names its samples only when the page loads, and one of them may have been edited since. */
const isSample = (product: Product): boolean =>
  shopInfo.value?.samples.includes(product.name) === true && looksLikeSample(product)

/** The sample products that a new shop starts with, except for any that the owner has made their own. */
export const remainingSampleProducts = computed(() => [...products.value.values()].filter(isSample))

/** Whether this user may sell the product in the Register. By default, a guest may sell only samples. */
export function canOrderProduct(name: string): boolean {
  if (userCan('orders') || shopInfo.value?.orders !== 'samples') return canPlaceOrders.value
  return remainingSampleProducts.value.some(sample => sample.name === name)
}

/** True if every product is a sample, which means that the shop isn't in real use yet. */
export const hasOnlySampleProducts = computed(
  () => areProductsLoaded.value && remainingSampleProducts.value.length === products.value.size,
)

/**
 * True until the owner adds a product or archives a sample. Importing a real product with a sample's name and price
 * only archives the other samples. Its sales must still record a payment, or they would become void later.
 * Archived products may not have loaded yet, so a missing sample also ends the trial.
 */
export const isTrial = computed(
  () =>
    hasOnlySampleProducts.value &&
    products.value.size === sampleProducts.length &&
    shopInfo.value?.hasOwnProducts === false &&
    archivedProducts.value.size === 0,
)

/** The part of a request that records how an order was paid. A trial sale gets none, so that it becomes void later. */
export const recordPayment = (payment: string): { data?: { payment: string } } =>
  isTrial.peek() ? {} : { data: { payment } }

/** True while the shop is only a demonstration: it sells the sample products, and has no online store. */
export const isSampleShop = computed(
  () => hasOnlySampleProducts.value && products.value.size > 0 && shopInfo.value?.hasStore === false,
)
