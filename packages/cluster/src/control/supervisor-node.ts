import { execFileSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { pathExists } from '@bazaar/data-directory'
import type { SupervisorStatus } from './status.ts'

const commandTimeoutMs = 30_000

/** Returns the version of Node.js that a running supervisor uses, such as `26.4.0`. Null if it can't be found out. */
export async function findSupervisorNodeVersion(status: SupervisorStatus): Promise<string | null> {
  return status.nodeVersion ?? askExecutable(status).catch(() => null)
}

/** The supervisor of 2.0 reports no version, so this runs its executable with `--version`. */
async function askExecutable({ pid, data }: SupervisorStatus): Promise<string | null> {
  // The shop's user controls the reported PID, so root must not run that executable as root.
  const { uid, gid } = statSync(data)
  const user = process.getuid?.() === 0 ? { uid, gid } : {}
  const options = { encoding: 'utf8', env: {}, timeout: commandTimeoutMs, ...user } as const
  const parse = (output: string) => /^v(\S+)/.exec(output)?.[1] ?? null

  if (pathExists('/proc/self')) {
    // This link opens the running executable even after an installation has replaced or deleted its file.
    await using executable = await open(`/proc/${pid}/exe`)
    const stdio = ['ignore', 'pipe', 'pipe', executable.fd] as const
    return parse(execFileSync('/proc/self/fd/3', ['--version'], { ...options, stdio: [...stdio] }))
  }

  // macOS has no /proc. There, the executable is the first file that lsof lists, on a line that starts with `n`.
  const files = execFileSync('/usr/sbin/lsof', ['-a', '-p', String(pid), '-d', 'txt', '-Fn'], options)
  const path = /^n(.+)/m.exec(files)?.[1]
  return path === undefined ? null : parse(execFileSync(path, ['--version'], options))
}
