import { Requester } from '@bazaar/client'
import { BazaarError, type ConnectedServer, isSupportedRelease, parseReportedVersion } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { ClusterError } from '../base/errors.ts'
import { getServiceName } from '../base/topology.ts'
import { askReplica, type SupervisorStatus } from './status.ts'

/** Long enough for a server that has just built the new release while it takes orders. */
const requestTimeoutMs = 10_000

interface RunningRelease {
  /** A process, or a server of a shop in PostgreSQL. */
  readonly name: string
  /** Null if the release is too old to report it. */
  readonly version: string | null
}

export interface RunningReleases {
  /** One of those that can't run beside this release, if there are any. */
  readonly unsupported: RunningRelease | undefined
  readonly hasOtherServers: boolean
}

/**
 * Asks the processes of a running shop, on every server, which release they run. The supervisor isn't asked, because an
 * upgrade leaves it running, so it may be much older than the shop.
 */
export async function fetchRunningReleases({ data, processes, machine }: SupervisorStatus): Promise<RunningReleases> {
  const names = processes.filter(({ state }) => state === 'up').map(({ name }) => name)
  const replicaNames = names.filter(name => getServiceName(name) === 'order')
  const [ofProcesses, serverLists] = await Promise.all([
    Promise.all(names.map(name => fetchProcessRelease(data, name))),
    Promise.all(replicaNames.map(name => fetchServers(data, name))),
  ])

  const ofServers = serverLists.flat().map(({ host, version }) => ({ name: `server ${host}`, version }))
  const releases = [...ofProcesses.filter(release => release !== null), ...ofServers]
  if (releases.length === 0) throw new ClusterError('WRONG_STATE', 'no process reported which release it runs')

  return {
    unsupported: releases.find(({ version }) => !isSupportedRelease(version)),
    hasOtherServers: machine !== undefined || serverLists.some(servers => servers.length > 1),
  }
}

/**
 * Returns null if the process doesn't respond. The version is null for 1.3 and earlier, which report none.
 * `upgrade --close` still has to ask them.
 */
async function fetchProcessRelease(dataDir: string, name: string): Promise<RunningRelease | null> {
  const requester = new Requester(socketPath(dataDir, name), 1)
  try {
    return { name, version: parseReportedVersion(await requester.text('/metrics', { timeoutMs: requestTimeoutMs })) }
  } catch (error) {
    return error instanceof BazaarError && error.reason === 'ROUTE_NOT_FOUND' ? { name, version: null } : null
  } finally {
    await requester.close()
  }
}

/** Only a replica that is connected to PostgreSQL lists any. */
async function fetchServers(dataDir: string, replica: string): Promise<ConnectedServer[]> {
  const response = await askReplica(socketPath(dataDir, replica), '/servers', requestTimeoutMs)
  return (response?.status === 200 && response.body) || []
}
