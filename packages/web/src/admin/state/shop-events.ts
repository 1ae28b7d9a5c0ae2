import { computed, signal } from '@preact/signals'
import { subscribeToEvents } from '../../shared/event-stream.ts'
import { clusterStatus, loadClusterStatus } from './cluster-status.ts'
import { loadProducts, queueProductChange } from './product-state.ts'
import { loadShopInfo } from './shop-info.ts'

export const isConnected = signal(false)

export const isStockLive = computed(
  () => isConnected.value && clusterStatus.value?.catalogs.some(({ role }) => role !== 'down') === true,
)

export function subscribeToShop(): void {
  subscribeToEvents('/events', {
    async onOpen() {
      await Promise.all([loadProducts(), loadClusterStatus(), loadShopInfo()])
      isConnected.value = true
    },
    onEvent({ event, data }) {
      if (event === 'cluster') clusterStatus.value = JSON.parse(data)
      if (event === 'product') queueProductChange(JSON.parse(data))
    },
    onClose() {
      isConnected.value = false
    },
  })
}
