import { readFile } from 'node:fs/promises'
import { CoalescedCall, systemClock } from '@bazaar/contract'
import { localFilePath, readTokenChanges, readTokens } from '@bazaar/data-directory'
import { BackgroundTask } from '../tasks/background-task.ts'
import { getFilesVersion, watchFiles } from '../tasks/file-watch.ts'
import type { AccessControl } from './access-control.ts'
import { SessionStore, type StoredSession } from './session-store.ts'
import { createTokenUsageRecorder } from './token-usage.ts'

const watchedFiles = ['ownerToken', 'tokens', 'tokenChanges', 'sessions'] as const

export interface CredentialLoaderDeps {
  readonly access: AccessControl
  readonly dataDirectory: string
  /** The token that the owner has chosen. Without one, it is read from the data directory. */
  readonly ownerToken: string | undefined
  readonly warn: (message: string) => void
}

/** Loads the tokens and sessions in the data directory into `access`, now and whenever their files change. */
export async function watchCredentials(deps: CredentialLoaderDeps): Promise<void> {
  const { access, dataDirectory, warn } = deps
  const loader = new CredentialLoader(deps)
  const task = new BackgroundTask('reload the tokens, so the previous ones stay in effect', {
    clock: systemClock,
    warn,
  })
  const reloader = new CoalescedCall(async () => {
    if (!(await task.attempt(() => loader.loadIfChanged()))) watch.retry()
  })
  const reload = (): Promise<void> => reloader.run()

  access.connectFiles({ reload, recordTokenUse: createTokenUsageRecorder(dataDirectory, warn) })
  const watch = watchFiles(loader.paths, reload)
  await reload()
}

class CredentialLoader {
  readonly paths: readonly string[]
  readonly #deps: CredentialLoaderDeps
  readonly #sessions: SessionStore
  #loadedVersion = ''

  constructor(deps: CredentialLoaderDeps) {
    this.paths = watchedFiles.map(name => localFilePath(deps.dataDirectory, name))
    this.#deps = deps
    this.#sessions = new SessionStore(deps.dataDirectory)
  }

  async loadIfChanged(): Promise<void> {
    const { access } = this.#deps
    const wasFinal = access.areTokensFinal
    const filesVersion = getFilesVersion(this.paths)
    if (`${wasFinal} ${filesVersion}` === this.#loadedVersion) return

    // A renewal may begin or be undone while the files are read, so the tokens must be final before and after.
    const sessions = await this.#load()
    const isFinal = wasFinal && access.areTokensFinal
    if (isFinal) await this.#endOrphans(sessions)
    this.#loadedVersion = `${isFinal} ${filesVersion}`
  }

  async #load(): Promise<StoredSession[]> {
    const { access, dataDirectory } = this.#deps
    const ownerToken = this.#deps.ownerToken ?? (await readOwnerToken(dataDirectory))

    // A session's token is saved before the session, so reading in the opposite order never misses that token.
    const { sessions } = await this.#sessions.read()
    const tokenChanges = await readTokenChanges(dataDirectory)
    const tokens = await readTokens(dataDirectory)

    access.setCredentials({ ownerToken, tokens, tokenChanges, sessions })
    return sessions
  }

  /**
   * Ends the sessions whose token was removed or renewed. Only the server that began a session does this, because
   * another one may not know the token yet.
   */
  async #endOrphans(sessions: readonly StoredSession[]): Promise<void> {
    const orphans = sessions.filter(
      ({ endedAt, isFromOtherServer, of }) =>
        endedAt === undefined && !isFromOtherServer && !this.#deps.access.isValidTokenHash(of),
    )
    if (orphans.length === 0) return

    const ids = new Set(orphans.map(({ id }) => id))
    await this.#sessions.revoke(({ id }) => ids.has(id))
    await this.#load()
  }
}

async function readOwnerToken(dataDirectory: string): Promise<string | undefined> {
  try {
    return (await readFile(localFilePath(dataDirectory, 'ownerToken'), 'utf8')).trim() || undefined
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
