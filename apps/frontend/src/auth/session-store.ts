import { hash } from 'node:crypto'
import { watchFile } from 'node:fs'
import { readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BazaarError } from '@bazaar/contract'
import {
  generateToken,
  hashToken,
  readJsonFile,
  readTokens,
  readTokenUsage,
  tokenFilePath,
  tokenUsageFilePath,
  updateJsonFile,
} from '@bazaar/data-directory'
import type { AccessControl, StoredSession } from './access-control.ts'

/** How often to check the token and session files for changes, so that a removed token stops working in a second. */
const filePollIntervalMs = 500
const maxSessions = 1000
const sessionIdLength = 8

/** How long an ended session is kept, so that the 401 response can say when the user was signed out. */
const endedSessionRetentionMs = 30 * 24 * 60 * 60 * 1000

/** A sign-in link that hasn't been used yet. `digest` is the hash of its code. Stored like `StoredSession`. */
interface Invitation extends Pick<StoredSession, 'digest' | 'of' | 'name' | 'isWall'> {
  /** When the link expires, in Unix milliseconds. */
  readonly until: number
}

interface SessionFile {
  sessions: StoredSession[]
  invitations: Invitation[]
}

/** Stores browser sessions and unused sign-in links in a file in the data directory. */
export class SessionStore {
  readonly #dataDirectory: string
  readonly #path: string

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory
    this.#path = join(dataDirectory, 'sessions.json')
  }

  read(): Promise<SessionFile> {
    return readJsonFile<SessionFile>(this.#path, { sessions: [], invitations: [] })
  }

  /** Stores an invitation and returns the code for its sign-in link. Only the code's hash is stored. */
  async createInvitation(invitation: Omit<Invitation, 'digest'>): Promise<string> {
    const code = generateToken()
    await this.#update(({ invitations }) => void invitations.push({ ...invitation, digest: hashToken(code) }))
    return code
  }

  /**
   * Redeems the `code` of a sign-in link and returns the new session's secret. A retry with the same `key` returns the
   * same secret. Throws UNAUTHORIZED if the code is used, expired, or wrong.
   */
  redeemInvitation(code: string, key: string, device?: string): Promise<string> {
    const secret = hash('sha256', `${code} ${key}`, 'base64url')
    const secretHash = hashToken(secret)

    return this.#update(({ sessions, invitations }) => {
      if (sessions.some(session => session.digest === secretHash && session.endedAt === undefined)) return secret

      const index = invitations.findIndex(invitation => invitation.digest === hashToken(code))
      const invitation = invitations[index]
      if (invitation === undefined) throw new BazaarError('UNAUTHORIZED', 'this link was used already or has expired')
      invitations.splice(index, 1)

      const { until: _, ...grant } = invitation
      const id = generateToken().slice(0, sessionIdLength)
      sessions.push({ ...grant, id, digest: secretHash, since: Date.now(), device })
      if (sessions.length > maxSessions) evictSession(sessions)

      return secret
    })
  }

  /** Ends the active sessions that match and returns how many there were. */
  revoke(matches: (session: StoredSession) => boolean): Promise<number> {
    return this.#update(({ sessions }) => {
      const revoked = sessions.filter(session => session.endedAt === undefined && matches(session))
      for (const session of revoked) session.endedAt = Date.now()
      return revoked.length
    })
  }

  /** Keeps `access` in sync with the token and session files, and records the date each token was last used. */
  async watch(access: AccessControl, ownerToken: string | undefined, warn: (message: string) => void): Promise<void> {
    const ownerTokenPath = join(this.#dataDirectory, 'admin-token')
    const paths = [ownerTokenPath, tokenFilePath(this.#dataDirectory), this.#path]
    let loadedVersion = ''

    const applyCredentials = async () => {
      const owner = ownerToken ?? (await readFile(ownerTokenPath, 'utf8').catch(ignoreMissingFile)).trim()
      const [tokens, { sessions }] = await Promise.all([readTokens(this.#dataDirectory), this.read()])
      access.setCredentials(owner === '' ? undefined : owner, tokens, sessions)
      return sessions
    }

    // A session is orphaned when the token that it gets its permissions from has been removed or rotated.
    const isOrphaned = (session: StoredSession) => session.endedAt === undefined && !access.isValidTokenHash(session.of)

    access.loadCredentials = async () => {
      try {
        const version = (await Promise.all(paths.map(getFileVersion))).join()
        if (version === loadedVersion) return

        const sessions = await applyCredentials()
        if (sessions.some(isOrphaned)) {
          await this.revoke(isOrphaned)
          await applyCredentials()
        }

        loadedVersion = version
      } catch (error) {
        warn(`can't reload the tokens, so the previous ones stay in effect: ${(error as Error).message}`)
      }
    }

    for (const path of paths)
      watchFile(path, { interval: filePollIntervalMs, persistent: false }, () => access.reload())
    await this.#trackTokenUsage(access, warn)
    await access.reload()
  }

  async #trackTokenUsage(access: AccessControl, warn: (message: string) => void): Promise<void> {
    const path = tokenUsageFilePath(this.#dataDirectory)
    const lastUsedDates = await readTokenUsage(this.#dataDirectory)

    access.onTokenUsed = name => {
      const today = new Date().toISOString().slice(0, 10)
      if (lastUsedDates[name] === today) return

      lastUsedDates[name] = today
      writeFile(path, JSON.stringify(lastUsedDates), { mode: 0o600 }).catch(error => warn(error.message))
    }
  }

  /** Edits the session file, after dropping expired invitations and sessions that ended long ago. */
  #update<Result>(edit: (file: SessionFile) => Result): Promise<Result> {
    return updateJsonFile(
      this.#path,
      () => this.read(),
      file => {
        const now = Date.now()
        file.invitations = file.invitations.filter(({ until }) => until > now)
        file.sessions = file.sessions.filter(
          ({ endedAt }) => endedAt === undefined || now - endedAt < endedSessionRetentionMs,
        )
        return edit(file)
      },
    )
  }
}

/** Makes room by removing the oldest ended session, or the oldest session if none has ended. */
function evictSession(sessions: StoredSession[]): void {
  const oldestEnded = sessions.find(({ endedAt }) => endedAt !== undefined)
  if (oldestEnded === undefined) sessions.shift()
  else sessions.splice(sessions.indexOf(oldestEnded), 1)
}

/** Returns a string that changes whenever the file is replaced. It's empty if the file doesn't exist. */
async function getFileVersion(path: string): Promise<string> {
  const stats = await stat(path).catch(ignoreMissingFile)
  return typeof stats === 'string' ? stats : `${stats.ino} ${stats.size} ${stats.mtimeMs}`
}

function ignoreMissingFile(error: NodeJS.ErrnoException): string {
  if (error.code === 'ENOENT') return ''
  throw error
}
