import { totalmem } from 'node:os'

/**
 * The memory of the server, or of the container that this process runs in. Under systemd, the process's own limit is
 * only its unit's share, so it doesn't count.
 */
export function getServerMemoryBytes(variables: Readonly<Record<string, string | undefined>>): number {
  const isSystemdUnit = variables.INVOCATION_ID !== undefined
  const limitBytes = isSystemdUnit ? 0 : process.constrainedMemory()
  return Math.min(totalmem(), limitBytes || Number.POSITIVE_INFINITY)
}
