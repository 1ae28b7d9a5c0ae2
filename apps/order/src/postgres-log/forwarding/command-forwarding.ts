import { type CommandResult, systemClock as clock, createStandbyError, hasRemoteLeader } from '@bazaar/contract'
import { forwardDurationHistogram } from '../../log/forward-duration.ts'
import { LazySession } from '../database/lazy-session.ts'
import { writeTimeoutMs } from '../log/member.ts'
import type { PostgresLog } from '../log/postgres-log.ts'
import { commandRequests } from '../sql/request-statements.ts'
import { Forwarder } from './forwarder.ts'
import type { ForwardingChannel } from './forwarding-duty.ts'

/** A frontend sends one new batch at a time, but retries each failed batch by itself. */
const maxForwardedBatches = 1024

type CommandExecutor = (call: unknown, callerSignal?: AbortSignal, term?: number) => Promise<CommandResult[]>

interface ForwardedResults {
  readonly results: CommandResult[]
  /** A stand-in of version 1.3 crashes without this member. */
  readonly lines: null
}

export interface CommandForwarding {
  readonly execute: CommandExecutor
  readonly channel: ForwardingChannel
  /** `onCall` runs before each call from another server. */
  start(onCall: () => void): void
  stop(): void
}

/** Passes commands to a leader on another server, and runs those of other servers while this replica leads. */
export function openCommandForwarding(
  databaseUrl: string,
  log: PostgresLog,
  executeLocally: CommandExecutor,
): CommandForwarding {
  let noteCall = (): void => {}
  const forwarder = new Forwarder<ForwardedResults>({
    kind: commandRequests,
    // Commands have a session of their own, so that they don't wait behind an image.
    session: new LazySession(databaseUrl, 'commands', writeTimeoutMs),
    log,
    maxPending: maxForwardedBatches,
    clock,
    async execute(request) {
      noteCall()
      const { call, term } = JSON.parse(request.toString())
      return { results: await executeLocally(call, undefined, term), lines: null }
    },
  })

  return {
    channel: forwarder,
    async execute(call, callerSignal, term) {
      const { leadership } = log
      if (!hasRemoteLeader(leadership) || term !== leadership.term) return executeLocally(call, callerSignal, term)
      if (!log.standIn.canForwardCommands) throw createStandbyError()

      const startedAtMs = clock.now()
      try {
        const { results } = await forwarder.forward(Buffer.from(JSON.stringify({ call, term })))

        // Lookups wait for what their server's clients have seen, so it needs those lines even if it's cut off next.
        await log.standIn.catchUpTo(getLastIndex(results))
        return results
      } finally {
        // Readiness checks send empty batches, which wait for no commit and would hide how long orders take.
        if (Array.isArray(call) && call.length > 0) forwardDurationHistogram.observe((clock.now() - startedAtMs) / 1000)
      }
    },
    start(onCall) {
      noteCall = onCall
      void forwarder.run()
    },
    stop: () => forwarder.stop(),
  }
}

function getLastIndex(results: readonly CommandResult[]): number {
  return Math.max(0, ...results.map(result => (result.error === undefined ? result.index : 0)))
}
