import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { chownToDirectoryOwner, claimSocket, socketPath } from '@bazaar/data-directory'
import { controlSocketName } from '../base/data-directory.ts'
import { ClusterError, type ControlError } from '../base/errors.ts'

const busyError: ControlError = { code: 503, reason: 'WRONG_STATE', message: 'an archive or restore is in progress' }

/** Keeps `up` and these replicas from starting while `work` runs. Throws `ALREADY_RUNNING` if one of them runs. */
export function withShopLock<Result>(
  dataDir: string,
  replicas: readonly string[],
  work: () => Promise<Result>,
): Promise<Result> {
  const socketNames = [controlSocketName, ...replicas.map(name => `${name}.peer`)]
  return withSockets(dataDir, socketNames, `a shop is running in ${dataDir}; stop it, and try again`, work)
}

/** Lets only one command at a time replace a shop, because they would share the staging directory. */
export function withReplacementLock<Result>(dataDir: string, work: () => Promise<Result>): Promise<Result> {
  return withSockets(dataDir, ['restore'], `${busyError.message} in ${dataDir}; wait until it has ended`, work)
}

/** A socket is a lock that ends with its process, even after SIGKILL. */
async function withSockets<Result>(
  dataDir: string,
  names: readonly string[],
  refusal: string,
  work: () => Promise<Result>,
): Promise<Result> {
  const servers: Server[] = []

  // After Ctrl-C, the `finally` below never runs, so this closes the servers at the exit, which deletes their files.
  const closeServers = () => {
    for (const server of servers) server.close()
  }
  process.once('exit', closeServers)

  try {
    for (const name of names) {
      const server = createServer((_request, response) => {
        response.writeHead(busyError.code, { 'content-type': 'application/json' })
        response.end(JSON.stringify({ error: busyError }))
      })
      const path = socketPath(dataDir, name)
      if (!(await claimSocket(server, path))) throw new ClusterError('ALREADY_RUNNING', refusal)
      servers.push(server)

      // If root is killed here, the shop's user must be able to find out that the socket is stale.
      await chownToDirectoryOwner(path)
    }

    return await work()
  } finally {
    process.off('exit', closeServers)
    for (const server of servers) {
      server.close()
      server.closeAllConnections()
      await once(server, 'close')
    }
  }
}
