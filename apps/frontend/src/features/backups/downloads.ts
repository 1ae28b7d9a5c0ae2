import type { BackupProblem, ShopToBackUp } from '@bazaar/backup'
import { BazaarError } from '@bazaar/contract'
import type { BackupTaskRunner } from './worker-process.ts'

export interface BackupDownloadsDeps {
  readonly shop: ShopToBackUp
  readonly runTask: BackupTaskRunner
  readonly onBackedUp: () => Promise<void>
  readonly warn: (message: string) => void
}

/** Makes backups for clients to download. There is one at a time, because each takes a process and its memory. */
export class BackupDownloads {
  readonly #deps: BackupDownloadsDeps
  #current: AbortController | null = null

  constructor(deps: BackupDownloadsDeps) {
    this.#deps = deps
  }

  /**
   * Yields a new backup as fast as it is read. Abort `download` once the client is done or gone.
   *
   * @throws BazaarError if the backup can't be started or finished
   */
  async *stream(download: AbortController): AsyncGenerator<Buffer> {
    const { shop, runTask, onBackedUp, warn } = this.#deps
    if (this.#current?.signal.aborted === false) {
      throw new BazaarError('TOO_MANY_REQUESTS', 'another backup is being downloaded; try again when it has finished')
    }

    this.#current = download
    try {
      const task = runTask({ type: 'download', shop }, download.signal)
      yield* task.output

      const outcome = await task.outcome
      if (download.signal.aborted) throw new BazaarError('OVERLOADED', 'the download was canceled; try again')
      if ('problem' in outcome) throw this.#report(outcome.problem)

      for (const warning of outcome.result.warnings) warn(`downloaded backup: ${warning}`)
      await onBackedUp().catch(error => warn(`couldn't record the time of the backup: ${error.message}`))
    } finally {
      download.abort()
    }
  }

  #report({ cause, message, detail }: BackupProblem): BazaarError {
    this.#deps.warn(`a backup download failed: ${detail}`)
    const reason = cause === 'shop-unavailable' ? 'NO_QUORUM' : 'OVERLOADED'
    return new BazaarError(reason, `the backup failed: ${message}`, { cause })
  }
}
