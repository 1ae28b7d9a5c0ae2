import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { decodeLogLine, jsonChecksum, type LineCursor } from '@bazaar/contract'
import { syncDirectory } from '@bazaar/data-directory'
import { type HardState, unknownVote } from '@bazaar/raft'
import { CorruptFileError, DurableJSONFile } from '@bazaar/service'
import { type Adapter, Low } from 'lowdb'
import { type Disk, realDisk } from '../log/disk.ts'
import { LogCorruptionError, LogFile, type TailCacheOptions } from '../log/log-file.ts'
import { assertSupportedLogFormat, type StateMachine } from '../log/replicated-log.ts'
import { WriteAheadRing } from '../log/write-ahead-ring.ts'

export interface RecoveryOptions {
  readonly disk: Disk
  readonly logPath: string
  readonly ringPath: string
  /** Overrides the default size of the write-ahead file `log.ring`. */
  readonly ringSizeBytes?: number
  /** Overrides how much of the log is cached in memory. */
  readonly tailCache?: TailCacheOptions
  /** Reads and writes `state.json`. A write must not resolve before the data is synced to disk. */
  readonly stateAdapter: Adapter<StoredReplicaState | null>
  /** The number of replicas in the shop, including this replica. It never changes. */
  readonly replicaCount: number
  /** Builds the state of the shop from the log lines that are known to be committed. */
  readonly stateMachine: Pick<StateMachine, 'apply' | 'reset'>
  /** Returns the timestamp for the name under which a corrupt log is kept: `log.jsonl.corrupt-<timestamp>`. */
  readonly getTimestamp: () => string
  readonly warn: (message: string) => void
}

/**
 * Opens a replica's log and state file, also after a crash. If a file is missing or corrupt, the replica may have forgotten
 * votes or entries, so it stops voting until it has caught up.
 * @throws Error if the data belong to a shop with another number of replicas
 */
export async function recoverReplica(options: RecoveryOptions): Promise<{ logFile: LogFile; stateFile: StateFile }> {
  const { disk, logPath, warn } = options
  const logExists = await disk.exists(logPath)
  const { file: stateFile, found } = await StateFile.open(options.stateAdapter, options.replicaCount)
  if (!found && logExists) warn('state.json is missing or damaged: this replica does not vote until it has caught up')

  if (found && !logExists) {
    warn('log.jsonl is gone: starting empty; this replica does not vote until it has caught up')
    await stateFile.save(lost(stateFile.state))
  }

  const { voting, term, vote } = stateFile.state
  const ring = await WriteAheadRing.open(disk, options.ringPath, options.ringSizeBytes)

  // If the log file is gone, clears its write-ahead file too, so that lines of the lost log do not get into the new log.
  if (!logExists) await ring?.clear()
  const { commitIndex, syncedBytes } = stateFile.state
  const file = await disk.open(logPath)
  let logFile = new LogFile(file, ring, options.tailCache)

  // Whether the state file has a real Raft term and vote. False for a new replica, or after the state file was lost.
  const knowsTerm = term > 0 && vote !== unknownVote
  // A term is saved in the state file before it is used. So if the log has a newer term, the state file is outdated.
  const isOld = () => knowsTerm && logFile.lastTerm > term
  let index = 0
  let isSetAside = false

  try {
    const onLine = (line: LineCursor) => {
      if (++index <= commitIndex) options.stateMachine.apply(line)
      // Refuse to start if an uncommitted entry switches to a log format that this release cannot read.
      else if (line.text.includes('"type":"format"')) assertSupportedLogFormat(decodeLogLine(line.text))
    }

    await logFile.recover(knowsTerm ? syncedBytes : null, onLine, term)
  } catch (error) {
    if (!(error instanceof LogCorruptionError)) throw error

    const aside = `${logPath}.corrupt-${options.getTimestamp()}`
    warn(`${error.message}: set aside as ${aside}; starting empty; this replica does not vote until it has caught up`)
    options.stateMachine.reset()
    file.close()

    const isForgetful = !knowsTerm || isOld()
    const save = () => stateFile.save(lost(stateFile.state, logFile.lastTerm))

    // Rename before saving, or a crash in between could let the damaged log pass as valid at the next start.
    // Exception: if only the log has the latest Raft term, save first, or a crash in between would lose that term.
    if (isForgetful) await save()
    await disk.rename(logPath, aside)
    if (!isForgetful) await save()
    isSetAside = true
    await ring?.clear()
    logFile = new LogFile(await disk.open(logPath), ring, options.tailCache)
  }

  if (logExists && !isSetAside && !voting && term > 0 && logFile.lastIndex === 0) {
    warn('the log was lost before this start: starting empty; this replica does not vote until it has caught up')
  }

  if (isOld()) {
    warn('state.json is older than log.jsonl: this replica does not vote until it has caught up')
    options.stateMachine.reset()
    await stateFile.save(unknownState)
  }

  if (!found) await stateFile.save({})
  return { logFile, stateFile }
}

/**
 * The state to save for a replica whose log was lost: the replica may not vote. `lastLogTerm` is the last term in the lost log.
 * The saved term is never 0, because a replica with term 0 counts as brand new and may start a new cluster.
 */
function lost({ term }: ReplicaState, lastLogTerm = 0): Partial<ReplicaState> {
  const nothing = { voting: false, syncedBytes: 0, commitIndex: 0 }
  return term > 0 && term >= lastLogTerm ? nothing : { ...nothing, term: Math.max(1, lastLogTerm), vote: unknownVote }
}

/** Opens the log and the state in a replica's folder, and makes the folder if it is missing. */
export async function openReplicaFiles(
  folder: string,
  options: Pick<RecoveryOptions, 'replicaCount' | 'stateMachine' | 'getTimestamp' | 'warn'>,
) {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await syncDirectory(dirname(folder))
  const logPath = join(folder, 'log.jsonl')
  const ringPath = join(folder, 'log.ring')
  const stateAdapter = new DurableJSONFile<StoredReplicaState | null>(join(folder, 'state.json'))

  return { logPath, ...(await recoverReplica({ disk: realDisk, logPath, ringPath, stateAdapter, ...options })) }
}

/**
 * The content of `state.json`. `term`, `vote` and `voting` are on disk before the replica sends a message that depends on them.
 * `syncedBytes` and `commitIndex` say how much of the log was synced and committed. Because these two are saved only now and
 * then, they may be too low.
 */
export interface ReplicaState extends HardState {
  readonly syncedBytes: number
  readonly commitIndex: number
}

/** `state.json` with checksums. The replica count has a separate checksum, so that older releases can still verify `crc`. */
export type StoredReplicaState = ReplicaState & {
  readonly crc: string
  readonly replicas?: number
  readonly replicasCrc?: string
}

/** The file `state.json`. It has a checksum, because a replica with a damaged vote could vote twice in one term. */
export class StateFile {
  readonly #low: Low<StoredReplicaState | null>
  readonly #replicas: number
  #state: ReplicaState
  #written: ReplicaState

  private constructor(low: Low<StoredReplicaState | null>, state: ReplicaState, replicas: number) {
    this.#low = low
    this.#replicas = replicas
    this.#state = state
    this.#written = state
  }

  /**
   * Opens the file. `found` tells whether the file had an undamaged state. If not, the replica is new or has forgotten its vote.
   *
   * @throws Error if the state belongs to a shop with another number of replicas
   */
  static async open(
    adapter: Adapter<StoredReplicaState | null>,
    replicas: number,
  ): Promise<{ file: StateFile; found: boolean }> {
    const low = new Low<StoredReplicaState | null>(adapter, null)
    try {
      await low.read()
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error
      low.data = null
    }

    const found = low.data !== null && low.data.crc === checksum(low.data)
    const noted = low.data?.replicas ?? replicas

    // Refuses to change the number of replicas: a majority of the new set might lack orders that were already confirmed.
    if (noted !== replicas && low.data?.replicasCrc === jsonChecksum(noted)) {
      throw new Error(`the data belong to a shop with ${noted} replicas, and cannot be used with ${replicas}`)
    }

    return { file: new StateFile(low, found ? stateOf(low.data as StoredReplicaState) : unknownState, replicas), found }
  }

  get state(): ReplicaState {
    return this.#state
  }

  /** Whether the current state is on disk. False during a write, and after a write that failed because the disk was full. */
  get isSaved(): boolean {
    return this.#written === this.#state
  }

  /** Saves a change and resolves once it is durable. On any error but `ENOSPC` (disk full), the process must crash. */
  async save(change: Partial<ReplicaState>): Promise<void> {
    const state = { ...this.#state, ...change }
    const replicas = this.#replicas
    this.#state = state
    this.#low.data = { ...state, crc: checksum(state), replicas, replicasCrc: jsonChecksum(replicas) }
    await this.#low.write()
    this.#written = state
  }
}

/** The state of a replica that is new, or that has forgotten its term and its vote. */
const unknownState: ReplicaState = { term: 0, vote: null, voting: false, syncedBytes: 0, commitIndex: 0 }

function stateOf({ term, vote, voting, syncedBytes, commitIndex }: ReplicaState): ReplicaState {
  return { term, vote, voting, syncedBytes, commitIndex }
}

const checksum = (state: ReplicaState): string => jsonChecksum(stateOf(state))
