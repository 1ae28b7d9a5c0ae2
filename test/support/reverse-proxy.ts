import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Test } from 'tap'
import { createTempDirectory } from './temp-directory.ts'
import { waitFor } from './wait.ts'

/** Debian installs proxies in directories that are only on root's PATH. */
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` }

export function getProxySkipReason(program: string): string | false {
  return spawnSync(program, ['-V'], { env }).error === undefined ? false : `${program} is not installed`
}

/** Starts nginx with only these directives for `path`. Returns the Unix socket that it listens on. */
export function startNginx(t: Test, directives: string, path = '/'): Promise<string> {
  return startProxy(t, 'nginx', (directory, socket) => {
    const file = join(directory, 'nginx.conf')
    const tempPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      name => `${name}_temp_path ${directory}/${name};`,
    )
    const server = `server { listen unix:${socket}; location ${path} { ${directives} } }`
    const http = `http { access_log off; ${tempPaths.join(' ')} ${server} }`
    writeFileSync(file, `daemon off; pid ${directory}/pid; events {} ${http}`)

    return ['-e', 'stderr', '-c', file]
  })
}

/** Starts a proxy with its default settings, listening on a socket in its own directory. */
export async function startProxy(
  t: Test,
  program: string,
  args: (directory: string, socket: string) => string[],
): Promise<string> {
  const directory = createTempDirectory()
  // When started by root, the proxies run their workers as another user.
  chmodSync(directory, 0o755)
  const socket = join(directory, 'socket')
  const child = spawn(program, args(directory, socket), { env, stdio: ['ignore', 'ignore', 'pipe'] })
  const stderr = text(child.stderr)
  t.teardown(async () => {
    if (child.exitCode === null) {
      child.kill('SIGTERM')
      await once(child, 'exit')
    }
  })

  await waitFor(`${program}, or its end`, async () => child.exitCode !== null || (await isOpen(socket)))
  return child.exitCode === null ? socket : Promise.reject(new Error(await stderr))
}

async function isOpen(path: string): Promise<boolean> {
  const socket = connect(path)
  return once(socket, 'connect').then(
    () => socket.destroy() !== null,
    () => false,
  )
}
