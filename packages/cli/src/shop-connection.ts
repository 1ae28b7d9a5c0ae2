import { BazaarClient, RetryingRequester } from '@bazaar/client'
import { connectCluster, getOrCreateAdminToken, type SupervisorStatus } from '@bazaar/cluster'
import { BazaarError, pollUntil, type ShopTimeZone } from '@bazaar/contract'
import { enterDataDirectory } from './terminal/index.ts'

/** How long a request is retried. This is far longer than a restart or a leader election takes. */
const timeoutMs = 60_000
const zoneMaxMs = 10_000

/** A running shop, and clients that have the rights of its owner. */
export interface ShopConnection {
  client: BazaarClient
  /** For API routes that `BazaarClient` has no method for. */
  requester: RetryingRequester
  status: SupervisorStatus
  dataDirectory: string
}

export async function withShopConnection(folder: string, use: (shop: ShopConnection) => Promise<void>): Promise<void> {
  const data = enterDataDirectory(folder)
  const status = await connectCluster(data).status()
  const token = process.env.ADMIN_TOKEN || (await getOrCreateAdminToken(data))
  const requester = new RetryingRequester(status.url, { token, timeoutMs })
  await use({ client: new BazaarClient(requester), requester, status, dataDirectory: data }).finally(() =>
    requester.close(),
  )
}

/** Fetches the shop's time zone, which may differ from that of the machine running this command. */
export async function fetchShopTimeZone({ client }: ShopConnection): Promise<ShopTimeZone> {
  const zone = await pollUntil(async () => {
    const { replicas } = await client.cluster()
    const up = replicas.filter(replica => replica.role !== 'down')
    const replica = up.find(({ role }) => role === 'leader') ?? up[0]
    return replica?.chosenZone ?? replica?.zone ?? null
  }, zoneMaxMs)
  if (zone !== null) return zone

  throw new BazaarError('NO_QUORUM', 'no order replica says in which time zone the shop is')
}
