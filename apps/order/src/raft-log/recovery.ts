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
  /** Overrides the default size of the write-ahead file `log.ring`. */
  readonly ringBytes?: number
  /** Overrides how much of the log is cached in memory. */
  readonly recentSizes?: RecentSizes
  /** Reads and writes `state.json`. A write must not resolve before the data is synced to disk. */
  readonly stateAdapter: Adapter<StoredState | null>
  /** The number of replicas in the shop, including this replica. It never changes. */
  readonly replicas: number
  /** Builds the state of the shop from the log lines that are known to be committed. */
  readonly fold: Pick<Fold, 'apply' | 'reset'>
  /** Returns the timestamp for the name under which a corrupt log is kept: `log.jsonl.corrupt-<timestamp>`. */
  readonly timestamp: () => string
  readonly warn: (message: string) => void
}

/**
 * Opens a replica's log and state file, also after a crash. If a file is missing or corrupt, the replica may have forgotten
 * votes or entries, so it stops voting until it has caught up.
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

  // If the log file is gone, clears its write-ahead file too, so that lines of the lost log do not get into the new log.
  if (!logExists) await ring?.clear()
  const { commitIndex, syncedBytes } = stateFile.state
  const file = await disk.open(logPath)
  let logFile = new LogFile(file, ring, options.recentSizes)

  // Whether the state file has a real Raft term and vote. False for a new replica, or after the state file was lost.
  const knowsTerm = term > 0 && vote !== unknownVote
  // A term is saved in the state file before it is used. So if the log has a newer term, the state file is outdated.
  const isOld = () => knowsTerm && logFile.lastTerm > term
  let index = 0
  let isSetAside = false

  try {
    const onLine = (line: LineCursor) => {
      if (++index <= commitIndex) options.fold.apply(line)
      // Refuse to start if an uncommitted entry switches to a log format that this release cannot read.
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

    // Rename before saving, or a crash in between could let the damaged log pass as valid at the next start.
    // Exception: if only the log has the latest Raft term, save first, or a crash in between would lose that term.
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
 * The state to save for a replica whose log was lost: the replica may not vote. `lastLogTerm` is the last term in the lost log.
 * The saved term is never 0, because a replica with term 0 counts as brand new and may start a new cluster.
 */
function lost({ term }: State, lastLogTerm = 0): Partial<State> {
  const nothing = { voting: false, syncedBytes: 0, commitIndex: 0 }
  return term > 0 && term >= lastLogTerm ? nothing : { ...nothing, term: Math.max(1, lastLogTerm), vote: unknownVote }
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

/** `state.json` with checksums. The replica count has a separate checksum, so that older releases can still verify `crc`. */
export type StoredState = State & { readonly crc: string; readonly replicas?: number; readonly replicasCrc?: string }

/** The file `state.json`. It has a checksum, because a replica with a damaged vote could vote twice in one term. */
export class StateFile {
  readonly #low: Low<StoredState | null>
  readonly #replicas: number
  #state: State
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
  static async open(
    adapter: Adapter<StoredState | null>,
    replicas: number,
  ): Promise<{ file: StateFile; found: boolean }> {
    const low = new Low<StoredState | null>(adapter, null)
    try {
      await low.read()
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error
      low.data = null
    }

    const found = low.data !== null && low.data.crc === checksum(low.data)
    const noted = low.data?.replicas ?? replicas

    // Refuses to change the number of replicas: a majority of the new set might lack orders that were already confirmed.
    if (noted !== replicas && low.data?.replicasCrc === jsonCrc(noted)) {
      throw new Error(`the data belong to a shop with ${noted} replicas, and cannot be used with ${replicas}`)
    }

    return { file: new StateFile(low, found ? stateOf(low.data as StoredState) : unknownState, replicas), found }
  }

  get state(): State {
    return this.#state
  }

  /** Whether the current state is on disk. False during a write, and after a write that failed because the disk was full. */
  get saved(): boolean {
    return this.#written === this.#state
  }

  /** Saves a change and resolves once it is durable. On any error but `ENOSPC` (disk full), the process must crash. */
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
