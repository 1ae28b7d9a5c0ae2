import { createHash } from 'node:crypto'
import { LeaderTracker, type ReplicaClients } from '@bazaar/client'
import {
  BazaarError,
  type Clock,
  type Command,
  type CommandResult,
  keyLengthMax,
  rethrowUnexpected,
} from '@bazaar/contract'

/** How long to wait for a leader. An election takes less time. */
export const leaderSearchTimeoutMs = 2_000

/** The timeout of one request to the leader. It can be generous, because no customer waits for a catalog's commands. */
const attemptTimeoutMs = 2_000

/** How many times `execute` tries to send the commands before it throws. Its callers try again later anyway. */
const attemptsMax = 3

export class CatalogCommandSender {
  readonly #replicas: ReplicaClients<'execute' | 'status'>
  readonly #clock: Clock
  readonly #leader: LeaderTracker

  constructor(replicas: ReplicaClients<'execute' | 'status'>, clock: Clock) {
    this.#replicas = replicas
    this.#clock = clock
    this.#leader = new LeaderTracker(replicas, clock)
  }

  /** Sends commands to the leader, with retries. Retrying is safe, because each command has an idempotency key. */
  async execute(commands: readonly Command[]): Promise<CommandResult[]> {
    for (let attempt = 1; ; attempt++) {
      const name = await this.#leader.find(this.#clock.now() + leaderSearchTimeoutMs)
      const replica = name === null ? undefined : this.#replicas.get(name)
      if (name === null || replica === undefined) {
        throw new BazaarError('NO_QUORUM', `no order replica led within ${leaderSearchTimeoutMs} ms`)
      }

      try {
        return await replica.execute(commands, { timeoutMs: attemptTimeoutMs })
      } catch (error) {
        rethrowUnexpected(error)
        this.#leader.reportFailure(name, error)
        if (attempt === attemptsMax) throw error
      }
    }
  }
}

/**
 * Builds the idempotency key for a command of a catalog. All catalogs build the same key, so the command takes effect once. The
 * key contains a space, which clients' keys may not, so the two never collide.
 */
export function buildCommandKey(purpose: string, name: string): string {
  const key = `${purpose} ${encodeURIComponent(name)}`
  return key.length <= keyLengthMax ? key : `${purpose} ${createHash('sha256').update(name).digest('hex')}`
}
