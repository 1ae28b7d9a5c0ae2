import type { Socket } from 'node:net'

/** How long a connection may stay silent during slow work. Neither the admin nor the client waits longer. */
const slowWorkTimeoutMs = 10 * 60_000

/**
 * Raises a connection's idle timeout while the server works; 0 turns it off. The usual timeout starts again afterward,
 * so a client that doesn't read the response is still disconnected.
 */
export async function allowSlowWork<Result>(
  { socket }: { socket: Socket },
  work: () => Promise<Result>,
  timeoutMs = slowWorkTimeoutMs,
): Promise<Result> {
  const usualTimeoutMs = socket.timeout
  if (!usualTimeoutMs) return work()

  socket.setTimeout(timeoutMs)
  try {
    return await work()
  } finally {
    socket.setTimeout(usualTimeoutMs)
  }
}
