import { BazaarClient, PatientRequester } from '@bazaar/client'
import { adminTokenOf, connectCluster, type SupervisorStatus } from '@bazaar/cluster'
import { BazaarError, until, type Zone } from '@bazaar/contract'
import { enterDataFolder } from '../terminal/index.ts'

/** How long a request is retried. This is far longer than a restart or a leader election takes. */
const timeoutMs = 60_000
const zoneMaxMs = 10_000

/** A running shop, and clients that have the rights of its owner. */
export interface OwnShop {
  client: BazaarClient
  /** For API routes that `BazaarClient` has no method for. */
  requester: PatientRequester
  status: SupervisorStatus
  data: string
}

export async function withShop(folder: string, use: (shop: OwnShop) => Promise<void>): Promise<void> {
  const data = enterDataFolder(folder)
  const status = await connectCluster(data).status()
  const token = process.env.ADMIN_TOKEN || (await adminTokenOf(data))
  const requester = new PatientRequester(status.url, { token, timeoutMs })
  await use({ client: new BazaarClient(requester), requester, status, data }).finally(() => requester.close())
}

/** Fetches the shop's time zone, which may differ from that of the machine running this command. */
export async function zoneOf({ client }: OwnShop): Promise<Zone> {
  const zone = await until(async () => {
    const { replicas } = await client.cluster()
    const up = replicas.filter(replica => replica.role !== 'down')
    const replica = up.find(({ role }) => role === 'leader') ?? up[0]
    return replica?.chosenZone ?? replica?.zone ?? null
  }, zoneMaxMs)
  if (zone !== null) return zone

  throw new BazaarError('NO_QUORUM', 'no order replica says in which time zone the shop is')
}
