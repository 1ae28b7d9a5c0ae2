import type { StoreResponse } from '@bazaar/contract'

/** While the store is in test mode, returns the products that have ever sold. Otherwise, returns none. */
export async function fetchSoldInTestMode(
  { isTest, state }: StoreResponse,
  fetchSalesSince: (from: string) => Promise<{ data: readonly { name: string }[] }>,
): Promise<ReadonlySet<string>> {
  const sales = isTest && state !== 'none' ? (await fetchSalesSince(new Date(0).toISOString())).data : []
  return new Set(sales.map(({ name }) => name))
}
