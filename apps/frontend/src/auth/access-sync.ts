import { setTimeout as delay } from 'node:timers/promises'
import { BazaarError, CoalescedCall, recordPaths, rethrowUnexpected, sleep, systemClock } from '@bazaar/contract'
import { localFilePath } from '@bazaar/data-directory'
import type { SharedState } from '../records/shared-state.ts'
import type { AccessControl, Credentials, SharedAccess } from './access-control.ts'
import { getFilesVersion } from './file-version.ts'
import { OrderAccessSync } from './order-access-sync.ts'
import { SessionSync } from './session-sync.ts'
import { TokenSync } from './token-sync.ts'

/** How often to look for changes. It is a small part of the two seconds in which a removal reaches every server. */
const checkIntervalMs = 200

/** How long a request waits for the other servers. After that, this server goes by what it knows. */
const maxWaitMs = 2000

/** Unknown tokens make a server ask the leader at most this often, however many there are. */
const refreshIntervalMs = 100

/** A standby server can't ask the leader. It polls the database every 250 ms, so it has caught up after this time. */
const standbyLagMs = 300

/** The pause after a failure, such as a missing quorum. */
const retryPauseMs = 500

/** The pause after a failure with sessions. It is longer, because each attempt may have to run scrypt. */
const sessionRetryPauseMs = 3000

/** How often a write is planned again after another server has changed the same record. */
const maxConflictRetries = 3

/** These end by themselves, and the shop reports them elsewhere. */
const quietReasons = ['UPGRADING', 'NO_QUORUM', 'OVERLOADED', 'CHANGED']

const watchedFiles = ['tokens', 'tokenChanges', 'sessions', 'orderAccessRequest'] as const

export interface AccessSyncDeps {
  readonly shared: SharedState
  readonly access: AccessControl
  readonly dataDirectory: string
  readonly warn: (message: string) => void
}

/** One direction of one kind of state. Each runs by itself, so a write that waits for a quorum delays no removal. */
interface SyncStep {
  readonly call: CoalescedCall<void>
  readonly retryPauseMs: number
  /** Whether the step has to run again although nothing has changed. */
  readonly isIncomplete?: () => boolean
}

/** Keeps this server's tokens, sessions and order access in step with the records. */
export class AccessSync implements SharedAccess {
  readonly #deps: AccessSyncDeps
  readonly #tokens: TokenSync
  readonly #sessions: SessionSync
  readonly #orderAccess: OrderAccessSync
  readonly #pulls: readonly SyncStep[]
  readonly #pushes: readonly SyncStep[]
  readonly #refresher = new CoalescedCall(() => this.#refreshNow())
  readonly #versionReader = new CoalescedCall(() => this.#readVersion())
  #refreshedAt = Number.NEGATIVE_INFINITY
  #recordChangeCount = 0

  constructor(deps: AccessSyncDeps) {
    const { shared, access, dataDirectory } = deps
    this.#deps = deps
    this.#tokens = new TokenSync(shared, dataDirectory)
    this.#sessions = new SessionSync(shared, dataDirectory)
    this.#orderAccess = new OrderAccessSync(shared.records, dataDirectory, access.localOrderAccess)

    const isIncomplete = () => this.#sessions.hasUnreadRecords
    this.#pulls = [
      { call: this.#createPull(this.#tokens), retryPauseMs },
      { call: this.#createPull(this.#orderAccess), retryPauseMs },
      { call: this.#createPull(this.#sessions), retryPauseMs: sessionRetryPauseMs, isIncomplete },
    ]
    this.#pushes = [
      { call: this.#createPush(this.#tokens), retryPauseMs },
      { call: this.#createPush(this.#orderAccess), retryPauseMs },
      { call: this.#createPush(this.#sessions), retryPauseMs: sessionRetryPauseMs },
    ]

    for (const prefix of [recordPaths.tokens, recordPaths.sessions, recordPaths.orderAccess]) {
      shared.records.subscribe(prefix, () => {
        this.#recordChangeCount++
        access.applyRecords()
      })
    }
    access.connectRecords(this)
  }

  get isLoaded(): boolean {
    return this.#deps.shared.isLoaded
  }

  get ordersRequireToken(): boolean {
    return this.#orderAccess.requiresToken
  }

  waitUntilLoaded(timeoutMs?: number): Promise<void> {
    return this.#deps.shared.waitUntilLoaded(timeoutMs)
  }

  merge({ tokens, tokenChanges, sessions }: Credentials): Pick<Credentials, 'tokens' | 'sessions'> {
    return {
      tokens: this.#tokens.merge(tokens, tokenChanges),
      sessions: sessions.filter(session => session.endedAt !== undefined || !this.#sessions.hasEnded(session)),
    }
  }

  async refresh(): Promise<void> {
    if (this.isLoaded && this.#deps.shared.records.isMultiServer) await waitBriefly(this.#refresher.run())
  }

  async publish(): Promise<void> {
    if (!this.isLoaded || !this.#deps.shared.records.isMultiServer) return
    await waitBriefly(runAll(this.#pushes).then(() => runAll(this.#pulls)))
  }

  /** Applies the records once. The frontend counts as loaded only after this. */
  async load(): Promise<void> {
    await this.#orderAccess.pull()
    await waitBriefly(runAll(this.#pulls))
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !this.isLoaded) await sleep(systemClock, checkIntervalMs, signal)
    await Promise.all([...this.#pulls, ...this.#pushes].map(step => this.#repeat(step, signal)))
  }

  /** Runs the step after each change, and again after a failure. */
  async #repeat(step: SyncStep, signal: AbortSignal): Promise<void> {
    let syncedVersion = ''
    let lastProblem = ''
    let retryAt = Number.POSITIVE_INFINITY

    while (!signal.aborted) {
      const version = await this.#versionReader.run()
      if (version !== syncedVersion || performance.now() >= retryAt) {
        const error = await step.call.run().catch((cause: Error) => cause)
        const problem = error === undefined || isQuiet(error) || signal.aborted ? '' : error.message
        if (problem !== '' && problem !== lastProblem) this.#deps.warn(`can't share access settings yet: ${problem}`)

        lastProblem = problem
        syncedVersion = version
        retryAt = error || step.isIncomplete?.() ? performance.now() + step.retryPauseMs : Number.POSITIVE_INFINITY
      }

      // All steps wake up together, so that they share one look at the files.
      await sleep(systemClock, checkIntervalMs - (performance.now() % checkIntervalMs), signal)
    }
  }

  /** Returns a string that changes with anything that the steps depend on. */
  async #readVersion(): Promise<string> {
    const { shared, dataDirectory } = this.#deps
    const { isEmpty, location } = shared.records
    const files = await getFilesVersion(watchedFiles.map(name => localFilePath(dataDirectory, name)))

    return [files, this.#recordChangeCount, isEmpty, location, this.#tokens.sharesExistingTokens].join()
  }

  #createPull(sync: { pull(): Promise<void> }): CoalescedCall<void> {
    return new CoalescedCall(async () => {
      await sync.pull()
      await this.#deps.access.reload()
    })
  }

  #createPush(sync: { push(): Promise<void> }): CoalescedCall<void> {
    const { records } = this.#deps.shared

    return new CoalescedCall(async () => {
      // While the replicas run an older release, it is unknown whether the shop has other servers.
      if (!records.location) return

      for (let retries = 0; ; retries++) {
        try {
          return await sync.push()
        } catch (error) {
          if (!(error instanceof BazaarError) || error.reason !== 'CHANGED' || retries === maxConflictRetries)
            throw error
          await records.refresh()
        }
      }
    })
  }

  async #refreshNow(): Promise<void> {
    await sleep(systemClock, Math.max(0, this.#refreshedAt + refreshIntervalMs - performance.now()))
    this.#refreshedAt = performance.now()

    const { records, jobs } = this.#deps.shared
    if (records.location !== 'cluster' && !jobs.isLeaderLocal) await sleep(systemClock, standbyLagMs)

    await records.refresh().catch(rethrowUnexpected)
    await runAll(this.#pulls)
  }
}

/** Failures are left to the background loop, which reports them and tries again. */
async function runAll(steps: readonly SyncStep[]): Promise<void> {
  await Promise.allSettled(steps.map(({ call }) => call.run()))
}

async function waitBriefly(task: Promise<void>): Promise<void> {
  const timer = new AbortController()
  try {
    await Promise.race([task, delay(maxWaitMs, undefined, { signal: timer.signal })])
  } finally {
    timer.abort()
  }
}

function isQuiet(error: Error): boolean {
  return error instanceof BazaarError && quietReasons.includes(error.reason)
}
