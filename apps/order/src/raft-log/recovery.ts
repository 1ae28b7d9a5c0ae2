import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { decode, jsonCrc, type LineCursor, syncFolder } from '@bazaar/contract'
import { type HardState, unknownVote } from '@bazaar/raft'
import { CorruptFileError, DurableJSONFile } from '@bazaar/service'
import { type Adapter, Low } from 'lowdb'
import { type Disk, realDisk } from '../log/disk.ts'
import { LogFile, type RecentSizes, RotError } from '../log/log-file.ts'
import { type Fold, refuseNewer } from '../log/replicated-log.ts'
import { Ring } from '../log/ring.ts'

export interface RecoveryOptions {
  readonly disk: Disk
  readonly logPath: string
  readonly ringPath: string
  /** The length in bytes of the ring, a file with a second copy of the last log lines. Missing for the usual length. */
  readonly ringBytes?: number
  /** How much of the log is kept in memory. Missing for the usual amount. */
  readonly recentSizes?: RecentSizes
  /** Reads and writes `state.json`. A write may resolve only once it is durable. */
  readonly stateAdapter: Adapter<StoredState | null>
  /** The number of replicas in the shop, including this replica. It never changes. */
  readonly replicas: number
  /** Builds the state of the shop from the log lines that are known to be committed. */
  readonly fold: Pick<Fold, 'apply' | 'reset'>
  /** Returns the time that becomes part of a damaged log's new name when the log is set aside. */
  readonly timestamp: () => string
  readonly warn: (message: string) => void
}

/**
 * Opens the log and the state of a replica, even after a crash. If the state or synced entries of the log are missing or damaged,
 * the replica may have forgotten what it promised to others. Then it does not vote until it has caught up.
 *
 * Unfinished lines that a crash left at the end of the log were never acknowledged, and are cut off. Only with the state can they
 * be told from real damage. So if the state is missing, too, any bad line counts as damage.
 *
 * @throws Error if the data belong to a shop with another number of replicas
 */
export async function recover(options: RecoveryOptions): Promise<{ logFile: LogFile; stateFile: StateFile }> {
  const { disk, logPath, warn } = options
  const logExists = await disk.exists(logPath)
  const { file: stateFile, found } = await StateFile.open(options.stateAdapter, options.replicas)
  if (!found && logExists) warn('state.json is missing or damaged: this replica does not vote until it has caught up')
  if (found && !logExists) {
    warn('log.jsonl is gone: starting empty; this replica does not vote until it has caught up')
    await stateFile.save(lost(stateFile.state))
  }
  const { voting, term, vote } = stateFile.state
  const ring = await Ring.open(disk, options.ringPath, options.ringBytes)
  // If the log file is missing, the ring still has the last lines of the lost log. They must not get into the new log.
  if (!logExists) await ring?.clear()
  const { commitIndex, syncedBytes } = stateFile.state
  const file = await disk.open(logPath)
  let logFile = new LogFile(file, ring, options.recentSizes)
  // False if the state was lost and no other replica has told the term yet. Then `syncedBytes` in the state means nothing.
  const knowsTerm = term > 0 && vote !== unknownVote
  // A new term is written to the state file before the log. If the log's term is newer, the files do not match.
  const isOld = () => knowsTerm && logFile.lastTerm > term
  let index = 0
  let isSetAside = false
  try {
    const onLine = (line: LineCursor) => {
      if (++index <= commitIndex) options.fold.apply(line)
      // The next lines of a newer format may look damaged, so the format counts even if its entry is not known to be committed.
      else if (line.text.includes('"type":"format"')) refuseNewer(decode(line.text))
    }
    await logFile.recover(knowsTerm ? syncedBytes : null, onLine, term)
  } catch (error) {
    if (!(error instanceof RotError)) throw error
    const aside = `${logPath}.corrupt-${options.timestamp()}`
    warn(`${error.message}: set aside as ${aside}; starting empty; this replica does not vote until it has caught up`)
    options.fold.reset()
    file.close()
    const isForgetful = !knowsTerm || isOld()
    const save = () => stateFile.save(lost(stateFile.state, logFile.lastTerm))
    // The order matters: after a crash between saving the state and renaming the log, the next start must still find the damage.
    if (isForgetful) await save()
    await disk.rename(logPath, aside)
    if (!isForgetful) await save()
    isSetAside = true
    await ring?.clear()
    logFile = new LogFile(await disk.open(logPath), ring, options.recentSizes)
  }
  if (logExists && !isSetAside && !voting && term > 0 && logFile.lastIndex === 0) {
    warn('the log was lost before this start: starting empty; this replica does not vote until it has caught up')
  }
  if (isOld()) {
    warn('state.json is older than log.jsonl: this replica does not vote until it has caught up')
    options.fold.reset()
    await stateFile.save(unknownState)
  }
  if (!found) await stateFile.save({})
  return { logFile, stateFile }
}

/**
 * The state of a replica whose log was lost. If the replica has also forgotten its term, the state gets a term that has certainly
 * begun, because term 0 would mean a new replica, which may found a new cluster.
 */
function lost({ term }: State, termBegun = 0): Partial<State> {
  const nothing = { voting: false, syncedBytes: 0, commitIndex: 0 }
  return term > 0 && term >= termBegun ? nothing : { ...nothing, term: Math.max(1, termBegun), vote: unknownVote }
}

/** Opens the log and the state in a replica's folder, and makes the folder if it is missing. */
export async function openReplicaFiles(
  folder: string,
  options: Pick<RecoveryOptions, 'replicas' | 'fold' | 'timestamp' | 'warn'>,
) {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await syncFolder(dirname(folder))
  const logPath = join(folder, 'log.jsonl')
  const ringPath = join(folder, 'log.ring')
  const stateAdapter = new DurableJSONFile<StoredState | null>(join(folder, 'state.json'))
  return { logPath, ...(await recover({ disk: realDisk, logPath, ringPath, stateAdapter, ...options })) }
}

/**
 * The content of `state.json`. `term`, `vote` and `voting` are on disk before the replica sends a message that depends on them.
 * `syncedBytes` and `commitIndex` say how much of the log was synced and committed. Because these two are saved only now and
 * then, they may be too low.
 */
export interface State extends HardState {
  readonly syncedBytes: number
  readonly commitIndex: number
}

/**
 * The state with its checksums, as `state.json` has it. Older releases do not write the number of replicas. This number has a
 * checksum of its own, so that old and new releases can read each other's files.
 */
export type StoredState = State & { readonly crc: string; readonly replicas?: number; readonly replicasCrc?: string }

/** The file `state.json`. It has a checksum, because a replica with a damaged vote could vote twice in one term. */
export class StateFile {
  readonly #low: Low<StoredState | null>
  readonly #replicas: number
  #state: State
  /** The last state that was written to disk. */
  #written: State

  private constructor(low: Low<StoredState | null>, state: State, replicas: number) {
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
  static async open(adapter: Adapter<StoredState | null>, replicas: number): Promise<{ file: StateFile; found: boolean }> {
    const low = new Low<StoredState | null>(adapter, null)
    try {
      await low.read()
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error
      low.data = null
    }
    const found = low.data !== null && low.data.crc === checksum(low.data)
    const noted = low.data?.replicas ?? replicas
    // Another number of replicas is refused, because its majority might lack orders that the old majority has acknowledged.
    if (noted !== replicas && low.data?.replicasCrc === jsonCrc(noted)) {
      throw new Error(`the data belong to a shop with ${noted} replicas, and cannot be used with ${replicas}`)
    }
    return { file: new StateFile(low, found ? stateOf(low.data as StoredState) : unknownState, replicas), found }
  }

  /** The state after the last call of `save`, even if the disk does not have it yet. */
  get state(): State {
    return this.#state
  }

  /** Whether the current state is on disk. False during a write, and after a write that failed because the disk was full. */
  get saved(): boolean {
    return this.#written === this.#state
  }

  /** Resolves once the whole state is on disk. `ENOSPC`: the disk is full. After any other error, the process must crash. */
  async save(change: Partial<State>): Promise<void> {
    const state = { ...this.#state, ...change }
    const replicas = this.#replicas
    this.#state = state
    this.#low.data = { ...state, crc: checksum(state), replicas, replicasCrc: jsonCrc(replicas) }
    await this.#low.write()
    this.#written = state
  }
}

/** The state of a replica that is new, or that has forgotten its term and its vote. */
const unknownState: State = { term: 0, vote: null, voting: false, syncedBytes: 0, commitIndex: 0 }

function stateOf({ term, vote, voting, syncedBytes, commitIndex }: State): State {
  return { term, vote, voting, syncedBytes, commitIndex }
}

const checksum = (state: State): string => jsonCrc(stateOf(state))
