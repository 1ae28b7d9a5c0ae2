import { type Clock, sleep } from '@bazaar/contract'

/** A smaller body takes about as long to send as a batch of orders, so it never waits. */
const minPacedBodyBytes = 32 * 1024

/** After a large body, the link is left to orders for this many times as long as the transfer took. */
const pauseFactor = 3

/** The longest pause, so that a slow link still carries several uploads before they time out. */
const maxPauseMs = 150

/** Runs the transfer of a body with this many bytes when it is its turn. */
export type BodyPacer = <Result>(size: number, transfer: () => Promise<Result>) => Promise<Result>

export const unpaced: BodyPacer = (_size, transfer) => transfer()

/**
 * Transfers large bodies one at a time, with pauses. Between two nodes, bodies share a connection with Raft, so a
 * steady stream of them would delay every order. The caller must limit how many transfers wait.
 */
export function createBodyPacer(clock: Clock): BodyPacer {
  let nextTurn: Promise<void> = Promise.resolve()

  return (size, transfer) => {
    if (size < minPacedBodyBytes) return transfer()

    let startedAtMs = 0
    const transferring = nextTurn.then(() => {
      startedAtMs = clock.now()
      return transfer()
    })

    const pause = () => sleep(clock, Math.min((clock.now() - startedAtMs) * pauseFactor, maxPauseMs))
    nextTurn = transferring.then(pause, pause)
    return transferring
  }
}
