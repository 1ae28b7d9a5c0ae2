// A supervised process's standard input is a pipe from its supervisor. The supervisor writes to it only to announce
// that the whole shop is stopping, and the pipe closes if the supervisor dies.

let isStopping = false

/** Whether all processes on this server are stopping. If only the frontend restarts, its port stays open. */
export function isShopStopping(): boolean {
  return isStopping
}

export function watchSupervisor(onExit: () => void): void {
  for (const event of ['data', 'end', 'error']) {
    process.stdin.once(event, () => {
      isStopping = true
    })
  }

  process.stdin.once('end', onExit)
  process.stdin.once('error', onExit)
  process.stdin.resume()
}
