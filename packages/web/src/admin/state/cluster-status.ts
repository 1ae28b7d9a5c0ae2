import type { Cluster } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { apiGet } from '../../shared/api.ts'

export const clusterStatus = signal<Cluster | null>(null)

/** The replica whose status is the most current: the leader, or else any replica that is up. */
export const preferredReplica = computed(() => {
  const liveReplicas = clusterStatus.value?.replicas.filter(replica => replica.role !== 'down') ?? []
  return liveReplicas.find(({ role }) => role === 'leader') ?? liveReplicas[0]
})

/** While every catalog is down, a lookup fails only after a long wait. Writes still work. */
export const isCatalogDown = computed(() => clusterStatus.value?.catalogs.every(({ role }) => role === 'down') === true)

/** If the shop's clock once ran ahead, records may be dated in the future. This is the latest such timestamp. */
export const latestFutureTimestampMs = computed(() => preferredReplica.value?.datedUntil)

export async function loadClusterStatus(): Promise<void> {
  clusterStatus.value = (await apiGet('/cluster')).data
}
