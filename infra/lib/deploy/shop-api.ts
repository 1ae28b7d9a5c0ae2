import type { CatalogStatus, OrderStatus } from '@bazaar/contract'

const answerTimeoutMs = 5_000

/** A replica or catalog in the response to `GET /cluster`. Fields are missing if the process is down or runs an old release. */
export type RemoteProcessStatus = { name: string; role: string; lag?: number } & Partial<
  Omit<OrderStatus & CatalogStatus, 'role'>
>

export async function fetchFromShop(url: string | null, path: string): Promise<Response | null> {
  return url === null ? null : fetch(url + path, { signal: AbortSignal.timeout(answerTimeoutMs) }).catch(() => null)
}

export async function fetchRemoteClusterStatus(
  url: string | null,
): Promise<Record<'replicas' | 'catalogs', RemoteProcessStatus[]>> {
  const answer = await fetchFromShop(url, '/cluster')
  return answer?.ok === true ? JSON.parse(await answer.text()).data : { replicas: [], catalogs: [] }
}
