/**
 * How the shop's processes wait for each other. A peer that is slow isn't dead, and giving up on it only adds load. So
 * a short timer may start a second try, but never cancels the first. A call ends only when its connection closes, when
 * a newer term has begun (see `LeaderTracker.watch`), or at the deadline of the request that it serves.
 *
 * A process usually doesn't count its own pauses against its peers. One exception is a leader's lease in PostgreSQL.
 */

import { type Clock, pollDelayMs, rethrowUnexpected, sleep } from '@bazaar/contract'

/** How long a connection may be silent before it counts as dead. An order then still has time for a new one. */
export const deadConnectionMs = 5000

/**
 * How long a call takes before its caller also looks for another peer. An order is sent again only to the leader of a
 * newer term, or on a new connection.
 */
export const slowCallMs = 250

/** Time is counted in steps of this length. However late a step ends, it counts only as one. */
const runningStepMs = 20

/** The delays between polls are short at first, because an election takes only about 150 ms. */
const pollDelays = { initialMs: 5, maxMs: 200, share: 1 / 20 }

export interface StatusOptions {
  /** Makes a leader on PostgreSQL wait until the database has confirmed it, however far away that is. */
  confirm?: boolean | undefined
}

export type Peers<Status> = ReadonlyMap<string, { status(options?: StatusOptions): Promise<Status> }>

/** The latest reply of each peer that has replied. It's null if the request failed. */
export type Replies<Status> = ReadonlyMap<string, Status | null>

export interface PollOptions extends StatusOptions {
  clock: Clock
  signal?: AbortSignal | undefined
  /** The shortest pause between a peer's reply and the next request to it, in running time. */
  minDelayMs?: number
}

/**
 * Like `sleep`, but doesn't count the time in which this process wasn't running. Its peers may not have been either.
 */
export async function sleepWhileRunning(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  for (let remainingMs = delayMs; remainingMs > 0 && !signal?.aborted; remainingMs -= runningStepMs) {
    await sleep(clock, Math.min(remainingMs, runningStepMs), signal)
  }
}

/** Like `waitAtMost`, but counts only the time in which this process was running. The call itself goes on. */
export function waitForPeer<Result>(
  clock: Clock,
  patienceMs: number,
  call: Promise<Result>,
): Promise<Result | undefined> {
  const finished = new AbortController()
  const timeout = sleepWhileRunning(clock, patienceMs, finished.signal).then(() => undefined)
  return Promise.race([call, timeout]).finally(() => finished.abort())
}

/**
 * Asks each peer for its status again and again, until `decide` returns something other than undefined after a reply.
 * Resolves with that, or with undefined once the signal aborts. A slow peer holds up no other, and its reply counts
 * however late it is. Every reply is to a request that was sent after this call began.
 */
export function pollStatuses<Status, Result>(
  peers: Peers<Status>,
  { clock, signal, confirm, minDelayMs = 0 }: PollOptions,
  decide: (statuses: readonly Status[], replies: Replies<Status>) => Result | undefined,
): Promise<Result | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<Result | undefined>()
  const replies = new Map<string, Status | null>()
  const ended = new AbortController()
  const startedAt = clock.now()

  const end = (result?: Result): void => {
    ended.abort()
    resolve(result)
  }
  const onAbort = (): void => end()
  if (signal?.aborted) end()
  signal?.addEventListener('abort', onAbort)

  const poll = async (name: string, fetchStatus: () => Promise<Status>): Promise<void> => {
    while (!ended.signal.aborted) {
      replies.set(name, (await fetchStatus().catch(rethrowUnexpected)) ?? null)
      if (ended.signal.aborted) return

      const statuses = [...replies.values()].filter(status => status !== null)
      const result = decide(statuses, replies)
      if (result !== undefined) return end(result)

      const delayMs = pollDelayMs(clock.now() - startedAt, pollDelays)
      if (delayMs > minDelayMs) await sleep(clock, delayMs, ended.signal)
      else await sleepWhileRunning(clock, minDelayMs, ended.signal)
    }
  }
  for (const [name, peer] of peers) poll(name, () => peer.status({ confirm })).catch(reject)

  return promise.finally(() => {
    ended.abort()
    signal?.removeEventListener('abort', onAbort)
  })
}

/** Asks each peer for its status once, for a report. Leaves out those that fail, or take longer than `patienceMs`. */
export async function fetchStatuses<Status>(
  peers: Peers<Status>,
  clock: Clock,
  patienceMs: number,
): Promise<ReadonlyMap<string, Status>> {
  const statuses = new Map<string, Status>()
  const requests = [...peers].map(async ([name, peer]) => {
    const status = await peer.status().catch(rethrowUnexpected)
    if (status !== undefined) statuses.set(name, status)
  })

  await waitForPeer(clock, patienceMs, Promise.all(requests))
  return new Map(statuses)
}
