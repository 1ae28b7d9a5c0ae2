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

/** How often the files of tokens and sessions are checked for changes, in ms. A removed token stops working within a second. */
const lookMs = 500
const sessionsMax = 1000

/** How long an ended session is kept, in ms, so that the 401 response can say at what time the user was signed out. */
const endedKeptMs = 30 * 24 * 60 * 60 * 1000

interface Invitation extends Pick<StoredSession, 'digest' | 'of' | 'name' | 'isWall'> {
  readonly until: number
}

interface SessionFile {
  sessions: StoredSession[]
  invitations: Invitation[]
}

/** Stores browser sessions and unused sign-in links in a file of the data folder. */
export class SessionStore {
  readonly #data: string
  readonly #path: string

  constructor(data: string) {
    this.#data = data
    this.#path = join(data, 'sessions.json')
  }

  read(): Promise<SessionFile> {
    return readJsonFile<SessionFile>(this.#path, { sessions: [], invitations: [] })
  }

  async createInvitation(invitation: Omit<Invitation, 'digest'>): Promise<string> {
    const code = generateToken()
    await this.#change(({ invitations }) => void invitations.push({ ...invitation, digest: hashToken(code) }))
    return code
  }

  /**
   * Redeems the `code` of a sign-in link and returns the new session's secret. A retry with the same `key` returns the same
   * secret. Throws BazaarError UNAUTHORIZED if the code is used, expired or wrong.
   */
  redeemInvitation(code: string, key: string, device?: string): Promise<string> {
    const secret = hash('sha256', `${code} ${key}`, 'base64url')
    const digest = hashToken(secret)
    return this.#change(({ sessions, invitations }) => {
      if (sessions.some(session => session.digest === digest && session.endedAt === undefined)) return secret

      const at = invitations.findIndex(invitation => invitation.digest === hashToken(code))
      const [invitation] = at === -1 ? [] : invitations.splice(at, 1)
      if (invitation === undefined) throw new BazaarError('UNAUTHORIZED', 'this link was used already, or is too old')

      const { until: _, ...known } = invitation
      const id = generateToken().slice(0, 8)
      sessions.push({ ...known, id, digest, since: Date.now(), device })
      const ended = sessions.findIndex(({ endedAt }) => endedAt !== undefined)
      if (sessions.length > sessionsMax) sessions.splice(Math.max(0, ended), 1)

      return secret
    })
  }

  revoke(isChosen: (session: StoredSession) => boolean): Promise<number> {
    return this.#change(({ sessions }) => {
      const chosen = sessions.filter(session => session.endedAt === undefined && isChosen(session))
      for (const session of chosen) session.endedAt = Date.now()
      return chosen.length
    })
  }

  /** Keeps `access` up to date with the files of tokens and sessions, and notes on which day each token was last used. */
  async watch(access: AccessControl, ownerToken: string | undefined, warn: (message: string) => void): Promise<void> {
    const data = this.#data
    const ownerFile = join(data, 'admin-token')
    const files = [ownerFile, tokenFilePath(data), this.#path]
    let known = ''

    const admit = async () => {
      const owner = ownerToken ?? (await readFile(ownerFile, 'utf8').catch(unlessMissing)).trim()
      const [tokens, { sessions }] = await Promise.all([readTokens(data), this.read()])
      access.setCredentials(owner === '' ? undefined : owner, tokens, sessions)
      return sessions
    }

    const isOver = ({ of, endedAt }: StoredSession) => endedAt === undefined && !access.isValidTokenHash(of)
    access.loadCredentials = async () => {
      try {
        const versions = (await Promise.all(files.map(versionOfFile))).join()
        if (known === versions) return

        if ((await admit()).some(isOver)) {
          await this.revoke(isOver)
          await admit()
        }

        known = versions
      } catch (error) {
        warn(`the shop keeps using the old tokens: ${(error as Error).message}`)
      }
    }

    for (const file of files) watchFile(file, { interval: lookMs, persistent: false }, () => access.reload())
    const days = await readTokenUsage(data)
    access.onTokenUsed = name => {
      const day = new Date().toISOString().slice(0, 10)
      if (days[name] === day) return
      days[name] = day
      writeFile(tokenUsageFilePath(data), JSON.stringify(days), { mode: 0o600 }).catch(error => warn(error.message))
    }

    await access.reload()
  }

  #change<Result>(edit: (file: SessionFile) => Result): Promise<Result> {
    return updateJsonFile(
      this.#path,
      () => this.read(),
      file => {
        const now = Date.now()
        file.invitations = file.invitations.filter(({ until }) => until > now)
        file.sessions = file.sessions.filter(({ endedAt }) => endedAt === undefined || now - endedAt < endedKeptMs)
        return edit(file)
      },
    )
  }
}

/** A text that changes whenever the file is replaced. */
async function versionOfFile(path: string): Promise<string> {
  const file = await stat(path).catch(unlessMissing)
  return typeof file === 'string' ? file : `${file.ino} ${file.size} ${file.mtimeMs}`
}

function unlessMissing(error: NodeJS.ErrnoException): string {
  if (error.code === 'ENOENT') return ''
  throw error
}
