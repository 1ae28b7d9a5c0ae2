import { BazaarClient, RetryingRequester } from '@bazaar/client'
import {
  ClusterError,
  connectCluster,
  formatShopCommand,
  hasShopData,
  readStoredAdminToken,
  rotateAdminToken,
  type SupervisorStatus,
} from '@bazaar/cluster'
import { BazaarError, pollUntil, type ShopTimeZone } from '@bazaar/contract'
import { localFilePath, pathExists } from '@bazaar/data-directory'
import { enterDataDirectory } from '@bazaar/terminal'
import { waitForFrontend } from './process-problems.ts'

/** How long to retry a request. This is far longer than a restart or a leader election takes. */
const retryTimeoutMs = 60_000
const timeZoneTimeoutMs = 10_000

/** A running shop, with clients that are authenticated as its owner. */
export interface ShopConnection {
  client: BazaarClient
  /** For API routes that `BazaarClient` has no method for. */
  requester: RetryingRequester
  status: SupervisorStatus
  dataDirectory: string
}

export async function withShopConnection(
  dataPath: string,
  callback: (shop: ShopConnection) => Promise<void>,
): Promise<void> {
  const dataDirectory = enterDataDirectory(dataPath)
  const status = await waitForFrontend(connectCluster(dataDirectory))
  const token = process.env.ADMIN_TOKEN || (await getOwnerToken(dataDirectory))
  const requester = new RetryingRequester(status.url, { token, timeoutMs: retryTimeoutMs })

  try {
    await callback({ client: new BazaarClient(requester), requester, status, dataDirectory })
  } finally {
    await requester.close()
  }
}

/** An empty file may be one that `cp` is about to fill. Replacing it would lose the copied token. */
async function getOwnerToken(dataDirectory: string): Promise<string> {
  const token = readStoredAdminToken(dataDirectory)
  if (token !== '') return token ?? rotateAdminToken(dataDirectory)

  const path = localFilePath(dataDirectory, 'ownerToken')
  const renewCommand = formatShopCommand(dataDirectory, 'token renew admin')
  throw new ClusterError('TOKEN_UNUSABLE', `${path} is empty; put the owner's token in it, or run: ${renewCommand}`)
}

/** Keeps a mistyped directory from looking like an empty shop. Tokens and webhooks can exist before the first start. */
export function assertShopExists(dataDirectory: string, file: 'tokens' | 'webhooks'): void {
  if (hasShopData(dataDirectory) || pathExists(localFilePath(dataDirectory, file))) return
  throw new ClusterError('NOT_RUNNING', `no shop found in ${dataDirectory}; pass your shop's directory with --data`)
}

/** Fetches the shop's time zone, which may differ from the system time zone. */
export async function fetchShopTimeZone({ client }: ShopConnection): Promise<ShopTimeZone> {
  const zone = await pollUntil(async () => {
    const { replicas } = await client.getCluster()
    const running = replicas.filter(replica => replica.role !== 'down')
    const replica = running.find(({ role }) => role === 'leader') ?? running[0]
    return replica?.chosenZone ?? replica?.zone ?? null
  }, timeZoneTimeoutMs)
  if (zone !== null) return zone

  throw new BazaarError('NO_QUORUM', "can't determine the shop's time zone: no order replica responded")
}
