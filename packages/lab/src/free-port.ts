import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'

/** A port stays unused until the caller listens on it, so it could be drawn again. */
const returnedPorts = new Set<number>()

/** Returns an unused loopback port. It's below those that the system hands out, as it does for `--port 0`. */
export async function findFreePort(): Promise<number> {
  const port = randomInt(15_000, 32_000)
  if (returnedPorts.has(port)) return findFreePort()
  returnedPorts.add(port)

  const server = createServer().listen(port, '127.0.0.1')
  try {
    await once(server, 'listening')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return findFreePort()
    throw error
  }

  await once(server.close(), 'close')
  return port
}
