import { once } from 'node:events'
import { chmodSync, linkSync, renameSync, rmSync } from 'node:fs'
import { connect, type Server } from 'node:net'
import { dirname, join, relative } from 'node:path'

/** The maximum number of attempts to listen on a unix socket. Between attempts, a dead process's socket file is removed. */
const claimAttemptsMax = 5

let cleared = 0

/** Makes the server listen at this path. Replaces the socket of a dead process, but returns false if a live one listens there. */
export async function claimSocket(server: Server, path: string): Promise<boolean> {
  for (let attempt = 0; attempt < claimAttemptsMax; attempt += 1) {
    if (await listens(server, path)) {
      chmodSync(path, 0o600)
      return true
    }
    if (!(await removeStaleSocket(path))) return false
  }

  return false
}

/** Removes the socket file of a dead process. Returns false if a server is listening on the socket. */
export async function removeStaleSocket(path: string): Promise<boolean> {
  if (await isServed(path)) return false

  cleared += 1
  // A short name, because the system allows only short paths for sockets.
  const aside = join(dirname(path), `.${process.pid}-${cleared}`)
  try {
    renameSync(path, aside)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return true
    throw error
  }

  try {
    // A server may have taken the socket between the first check and the rename. If so, put the socket file back.
    const isAlive = await isServed(aside)
    if (isAlive) linkSync(aside, path)
    return !isAlive
  } finally {
    rmSync(aside)
  }
}

async function listens(server: Server, path: string): Promise<boolean> {
  try {
    server.listen(path)
    await once(server, 'listening')
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false
    throw error
  }
}

/** True if a process listens here. A busy or paused process counts, too: connections to it wait, or fail with `EAGAIN`. */
function isServed(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const probe = connect(path)
    probe.once('connect', () => {
      probe.destroy()
      resolve(true)
    })
    probe.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED' || error.code === 'ENOENT') resolve(false)
      else if (error.code === 'EAGAIN') resolve(true)
      else reject(error)
    })
  })
}

/** The longest path of a unix socket: one byte less than `sun_path`, which has 108 bytes on Linux (unix(7)) and 104 on macOS. */
export const maxSocketPathBytes = process.platform === 'linux' ? 107 : 103

/** Thrown if the data folder's path is too long for a Unix socket. */
export class SocketPathError extends Error {
  override readonly name = 'SocketPathError'
}

/** The absolute path of a process's socket; if it is too long, the relative path. Throws SocketPathError if both are too long. */
export function socketPath(dataFolder: string, name: string): string {
  const absolute = join(dataFolder, `${name}.sock`)
  if (Buffer.byteLength(absolute) <= maxSocketPathBytes) return absolute

  const fromHere = relative(process.cwd(), absolute)
  if (Buffer.byteLength(fromHere) <= maxSocketPathBytes) return fromHere
  throw new SocketPathError(
    `the path of the socket ${absolute} has ${Buffer.byteLength(absolute)} bytes, at most ${maxSocketPathBytes} fit: ` +
      'choose a shorter data folder, or TMPDIR where it is a temporary one',
  )
}
