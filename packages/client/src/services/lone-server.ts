import { logFormats } from '@bazaar/contract'
import type { OrderClient } from './order-client.ts'

const requestOptions = { timeoutMs: 2000 }

/**
 * Whether the log's format can't hold records yet, and only this server is connected to the shop's database. Its tokens
 * and sessions have then never been shared, so a removal is complete once it applies here. False if that is unknown.
 */
export async function isAloneWithoutRecords(
  replicas: Iterable<Pick<OrderClient, 'status' | 'servers'>>,
): Promise<boolean> {
  const results = await Promise.allSettled(
    Array.from(replicas, async replica => {
      // Only the leader counts, because a follower may not have seen the latest format.
      const { role, format } = await replica.status(requestOptions)
      return role === 'leader' && format < logFormats.records && (await replica.servers(requestOptions))?.length === 1
    }),
  )

  return results.some(result => result.status === 'fulfilled' && result.value)
}
