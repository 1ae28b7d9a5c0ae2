import { isDeepStrictEqual } from 'node:util'
import type { Clock, Timer } from '@bazaar/contract'
import { isDiskFull } from '@bazaar/service'
import type { LogFile } from '../log/log-file.ts'
import type { PeerFormats } from './peer-formats.ts'
import type { StateFile } from './recovery.ts'

/** How often the log file is synced and its progress is saved in the state file. */
export const checkpointIntervalMs = 1000

interface CheckpointerDeps {
  readonly clock: Clock
  readonly logFile: Pick<LogFile, 'checkpoint' | 'syncedBytes' | 'syncedIndex'>
  readonly stateFile: StateFile
  readonly peerFormats: Pick<PeerFormats, 'known'>
  readonly getAppliedIndex: () => number
  /**
   * Returns false while a Raft event is being handled. The handler may be saving the state file or truncating the log,
   * and a checkpoint must not write the state file at the same time.
   */
  readonly maySaveState: () => boolean
  /** Called for any error but a full disk. */
  readonly onError: (error: unknown) => void
}

/**
 * Makes checkpoints. A checkpoint syncs the log file, and then saves three things in `state.json`: how much of the log
 * is synced, how much is committed, and which log formats the peers can read.
 */
export class Checkpointer {
  readonly #deps: CheckpointerDeps
  #timer: Timer | null = null
  #hasFailed = false
  #isStopped = false

  constructor(deps: CheckpointerDeps) {
    this.#deps = deps
  }

  /**
   * Whether the last checkpoint failed because the disk was full. Log entries may still fit then, but the replica can't
   * vote, because a vote is saved in the same file as a checkpoint.
   */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /** Call this whenever there is something new to save. */
  schedule(): void {
    if (this.#isStopped) return

    this.#timer ??= this.#deps.clock.setTimer(() => {
      this.#timer = null
      void this.run()
    }, checkpointIntervalMs)
  }

  /**
   * Makes a checkpoint now. Unless everything was saved already, it also schedules the next one. That is how a
   * checkpoint that was skipped, or that failed on a full disk, gets retried.
   */
  async run(): Promise<void> {
    const { logFile, stateFile, getAppliedIndex, maySaveState, onError } = this.#deps
    try {
      await logFile.checkpoint()

      const { syncedBytes, syncedIndex } = logFile
      const commitIndex = Math.min(getAppliedIndex(), syncedIndex)
      const { state, isSaved } = stateFile
      const peerFormats = this.#deps.peerFormats.known
      const hasSameProgress = state.syncedBytes === syncedBytes && state.commitIndex === commitIndex
      const isUpToDate = isSaved && hasSameProgress && isDeepStrictEqual(state.peerFormats ?? {}, peerFormats)
      this.#hasFailed &&= !isUpToDate
      if (isUpToDate) return

      if (maySaveState()) {
        await stateFile.save({ syncedBytes, commitIndex, peerFormats })
        this.#hasFailed = false
      }
    } catch (error) {
      if (isDiskFull(error)) this.#hasFailed = true
      else onError(error)
    }

    this.schedule()
  }

  /** Schedules no more checkpoints. `run` can still make a last one. */
  stop(): void {
    this.#isStopped = true
    if (this.#timer !== null) this.#deps.clock.clearTimer(this.#timer)
  }
}
