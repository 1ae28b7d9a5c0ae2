import { BazaarError, type BodyRef, rethrowUnexpected } from '@bazaar/contract'
import { hashBody } from '@bazaar/data-directory'
import type { BodyPacer } from './body-pacer.ts'

/** A replica with this many unanswered requests gets no more bodies. It fetches them itself once it has recovered. */
const maxPendingRequestsPerPeer = 32

/** Another replica. Both methods throw a BazaarError or ConnectionError if the request fails. */
export interface BodyPeer {
  putBody(id: string, bytes: Buffer): Promise<void>
  getBody(id: string): Promise<Buffer | null>
}

/** Sends bodies to the other replicas, and fetches bodies from them. */
export class BodyPeers {
  /** The peers that failed most recently come last. */
  #peers: { readonly peer: BodyPeer; readonly pace: BodyPacer; pendingCount: number }[]

  constructor(peers: readonly BodyPeer[], createPacer: () => BodyPacer) {
    this.#peers = peers.map(peer => ({ peer, pace: createPacer(), pendingCount: 0 }))
  }

  /** Sends a body to all peers. Resolves once they form a majority together with this replica. */
  replicate(id: string, bytes: Buffer): Promise<void> {
    const requiredCount = Math.ceil(this.#peers.length / 2)
    if (requiredCount === 0) return Promise.resolve()

    return new Promise((resolve, reject) => {
      let storedCount = 0
      let failedCount = 0

      const onStored = () => {
        storedCount++
        if (storedCount === requiredCount) resolve()
      }
      const onFailed = (error: unknown) => {
        failedCount++
        if (this.#peers.length - failedCount < requiredCount) reject(toReplicationError(error))
      }

      for (const state of this.#peers) {
        if (state.pendingCount >= maxPendingRequestsPerPeer) {
          onFailed(null)
          continue
        }

        state.pendingCount++
        void state
          .pace(bytes.length, () => state.peer.putBody(id, bytes))
          .then(onStored, onFailed)
          .finally(() => state.pendingCount--)
      }
    })
  }

  /** Returns the first intact copy that a peer has. Otherwise null, or undefined if some peer didn't respond. */
  async fetch({ id, hash }: BodyRef): Promise<Buffer | null | undefined> {
    let haveAllResponded = true

    for (const state of this.#peers) {
      const bytes = await state.peer.getBody(id).catch(rethrowUnexpected)
      if (bytes && hashBody(bytes) === hash) return bytes
      if (bytes === undefined) haveAllResponded = false

      // This peer may hang, so later fetches try it last.
      this.#peers = [...this.#peers.filter(other => other !== state), state]
    }

    return haveAllResponded ? null : undefined
  }
}

/** A peer's full disk is passed on, because retrying wouldn't help. */
function toReplicationError(error: unknown): BazaarError {
  if (error instanceof BazaarError && error.reason === 'OVERLOADED') return error
  return new BazaarError('NO_QUORUM', "too few replicas are reachable to save this; check 'bazaar status'")
}
