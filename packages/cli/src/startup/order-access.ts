import { pollUntil } from '@bazaar/contract'
import { isMultiServerDirectory, readOrderAccessRequest } from '@bazaar/data-directory'

/** How long the banner waits for a ready shop to share `--orders`. That usually takes milliseconds. */
const shareTimeoutMs = 5000

/** Returns a warning if `--orders` has yet to reach the other servers. */
export async function describeUnsharedOrderAccess(dataDirectory: string, isReady: boolean): Promise<string | null> {
  if (!isMultiServerDirectory(dataDirectory)) return null
  if (isReady) await pollUntil(async () => (await readOrderAccessRequest(dataDirectory)) === null, shareTimeoutMs)

  const request = await readOrderAccessRequest(dataDirectory)
  if (request === null || request.reason === 'inherited') return null
  return `--orders ${request.access} applies only on this server until the shop can share it with the others`
}
