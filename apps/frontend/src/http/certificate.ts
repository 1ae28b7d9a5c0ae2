import { X509Certificate } from 'node:crypto'
import { stat } from 'node:fs/promises'
import type { Server } from 'node:https'
import { type KeyPair, type KeyPairFiles, readKeyPair, readKeyPairOrSaved, saveKeyPair } from '@bazaar/data-directory'
import type { Service } from '@bazaar/service'

/** How often to poll the certificate files. Watching them would miss a change to the target of a symlink. */
const pollIntervalMs = 1000

export interface CertificateState {
  /** The certificate that new connections get. */
  readonly current: X509Certificate
  /** Why the certificate and key on disk can't be used, or null if they're fine. */
  readonly reloadError: string | null
  /** Whether the data directory has a copy of the current pair, which the frontend can restart with. */
  readonly isSaved: boolean
}

/**
 * Serves the newest certificate to new connections. While the files are unusable, as in the middle of a renewal, the
 * last good pair stays in use, also after a restart.
 */
export function watchCertificate(app: Service, files: KeyPairFiles, dataDirectory: string): CertificateState {
  const watcher = new CertificateWatcher(app, files, dataDirectory)
  app.addHook('onReady', () => watcher.poll())
  app.addHook('onClose', () => watcher.stop())

  return watcher
}

class CertificateWatcher implements CertificateState {
  current: X509Certificate
  isSaved = false
  readonly #app: Service
  readonly #files: KeyPairFiles
  readonly #dataDirectory: string
  #pair: KeyPair
  #problem: string | null
  /** The state of both files when they were last read. */
  #fileVersions = ''
  #hasLoggedSaveError = false
  #polling = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(app: Service, files: KeyPairFiles, dataDirectory: string) {
    this.#app = app
    this.#files = files
    this.#dataDirectory = dataDirectory

    const { pair, problem } = readKeyPairOrSaved(files, dataDirectory)
    this.#pair = pair
    this.#problem = problem
    this.current = this.#serve(pair)
    this.isSaved = problem !== null
    if (problem !== null) this.#logState()
  }

  get reloadError(): string | null {
    if (this.#problem === null || this.isSaved) return this.#problem
    return `${this.#problem}, so the frontend won't be able to restart`
  }

  /** Checks the files now, and then every `pollIntervalMs`. */
  poll(): Promise<void> {
    this.#polling = this.#check().then(() => {
      this.#timer = setTimeout(() => this.poll(), pollIntervalMs).unref()
    })

    return this.#polling
  }

  async stop(): Promise<void> {
    await this.#polling
    clearTimeout(this.#timer)
  }

  async #check(): Promise<void> {
    const versions = await Promise.all([this.#files.cert, this.#files.key].map(readFileVersion))
    const hasFileChanged = versions.join() !== this.#fileVersions
    this.#fileVersions = versions.join()

    // A failed read can succeed later although the files haven't changed.
    const hasStateChanged = (hasFileChanged || this.#problem !== null) && this.#reload()
    if (!this.isSaved) await this.#save()
    if (hasStateChanged) this.#logState()
  }

  /** Switches to the pair in the files if it's usable. Returns whether the pair or the problem has changed. */
  #reload(): boolean {
    const previousProblem = this.#problem
    try {
      const pair = readKeyPair(this.#files)
      this.#problem = null
      if (pair.cert === this.#pair.cert && pair.key === this.#pair.key) return previousProblem !== null

      this.current = this.#serve(pair)
      this.#pair = pair
      this.isSaved = false
      return true
    } catch (error) {
      this.#problem = (error as Error).message
      return this.#problem !== previousProblem
    }
  }

  #serve(pair: KeyPair): X509Certificate {
    const server = this.#app.server as Server
    server.setSecureContext(pair)

    return new X509Certificate(pair.cert)
  }

  /** A failure, such as a full disk, is logged once. The next poll tries again. */
  async #save(): Promise<void> {
    try {
      await saveKeyPair(this.#files, this.#pair, this.#dataDirectory)
      this.isSaved = true
    } catch (error) {
      const message = `can't save a copy of the certificate in the data directory: ${(error as Error).message}`
      if (!this.#hasLoggedSaveError) this.#app.log.warn(message)
    }

    this.#hasLoggedSaveError = !this.isSaved
  }

  #logState(): void {
    const { subject, subjectAltName = subject, validTo } = this.current
    const prefix = this.reloadError === null ? 'now serves the' : `${this.reloadError}; it still serves the old`
    this.#app.log.warn(`${prefix} certificate for ${subjectAltName}, which expires ${validTo}`)
  }
}

/** Returns text that changes whenever a file is written, replaced or removed, or its permissions change. */
function readFileVersion(path: string): Promise<string> {
  return stat(path).then(
    ({ ino, size, ctimeMs }) => `${ino} ${size} ${ctimeMs}`,
    () => 'missing',
  )
}
