import { computed } from '@preact/signals'
import { areProductsLoaded, products } from './product-state.ts'
import { shopInfo } from './shop-info.ts'

/** The sample products that a new shop starts with, except for any that the owner has given a title. */
export const remainingSampleProducts = computed(() =>
  [...products.value.values()].filter(
    ({ name, title }) => title === undefined && shopInfo.value?.samples.includes(name),
  ),
)

/** True if every product is a sample, which means that the shop isn't in real use yet. */
export const hasOnlySampleProducts = computed(
  () => areProductsLoaded.value && remainingSampleProducts.value.length === products.value.size,
)

/** True while the shop is only a demonstration: it sells the sample products, and has no online store. */
export const isSampleShop = computed(
  () => hasOnlySampleProducts.value && products.value.size > 0 && shopInfo.value?.hasStore === false,
)
