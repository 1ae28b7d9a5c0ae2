import { once } from 'node:events'
import { createServer } from 'node:net'

/** The system may offer a port again before the caller has started to listen on it. */
const returnedPorts = new Set<number>()

/** Returns a loopback port that is currently unused. */
export async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as { port: number }

  server.close()
  await once(server, 'close')

  if (returnedPorts.has(port)) return findFreePort()

  returnedPorts.add(port)
  return port
}
