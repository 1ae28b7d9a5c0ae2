import { statSync } from 'node:fs'
import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { readJsonFile, writeFileAtomic } from '@bazaar/data-directory'
import { hashProductName } from '../storage/store-records.ts'
import { defaultSettings, type StoreSecrets, type StoreSettings } from '../storage/stored-settings.ts'

interface SettingsFile extends Partial<StoreSettings> {
  /** The descriptions, by product name. */
  readonly texts?: Record<string, string>
}

interface SecretsFile extends StoreSecrets {
  /** The shop tags that this shop owns. The settings also list those of the shop that it was copied from. */
  readonly marks: string[]
  /** The inode of the data directory when the file was written. */
  readonly folder: number
}

/** An image's file is named after the hash of the product name. Anything else is left over from a crash. */
const imageFilePattern = /^[0-9a-f]{40}$/

/** The `store/` directory, where releases without records keep the online store. */
export class LegacyStoreFiles {
  readonly #dataDirectory: string
  readonly #directory: string
  /** Null if only images were saved. */
  settings: StoreSettings | null = null
  secrets: StoreSecrets | null = null
  /** The descriptions, by the hash of the product name. */
  readonly descriptions = new Map<string, string>()
  /** A string that changes with each image, by the hash of the product name. The newest image is last. */
  readonly imageVersions = new Map<string, string>()
  /** Whether the files were copied or restored from another shop, and the owner has yet to confirm this one. */
  isCopy = false

  private constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory
    this.#directory = join(dataDirectory, 'store')
  }

  /** Returns null if there is no such directory. `currency` is the `--currency` option, which overrides the files. */
  static async read(dataDirectory: string, currency: string): Promise<LegacyStoreFiles | null> {
    const files = new LegacyStoreFiles(dataDirectory)
    if (!statSync(files.#directory, { throwIfNoEntry: false })) return null

    await Promise.all([files.#readSettings(currency), files.#listImages()])
    return files
  }

  /** False if the owner never entered a Stripe API key. */
  get hasStore(): boolean {
    return this.settings !== null && this.settings.marks.length > 0
  }

  /** Returns null if the file is gone, because the import has just finished. */
  readImage(productHash: string): Promise<Buffer | null> {
    return readFile(join(this.#directory, 'pictures', productHash)).catch(error => {
      if (error.code === 'ENOENT') return null
      throw error
    })
  }

  /** Makes the files this shop's own, so that it isn't paused again after a restart or a rollback. */
  async confirm(): Promise<void> {
    if (this.secrets !== null && this.settings !== null) {
      const { ino } = await stat(this.#dataDirectory)
      const file: SecretsFile = { ...this.secrets, marks: this.settings.marks, folder: ino }
      await writeFileAtomic(join(this.#directory, 'secrets.json'), `${JSON.stringify(file)}\n`)
    }

    this.isCopy = false
  }

  remove(): Promise<void> {
    return rm(this.#directory, { recursive: true, force: true })
  }

  async #readSettings(currency: string): Promise<void> {
    const settingsFile = await readJsonFile<SettingsFile | null>(join(this.#directory, 'settings.json'), null)
    const secretsFile = await readJsonFile<SecretsFile | null>(join(this.#directory, 'secrets.json'), null)
    if (settingsFile === null) return

    const { texts = {}, ...settings } = { ...defaultSettings, ...settingsFile }
    for (const [name, text] of Object.entries(texts)) this.descriptions.set(hashProductName(name), text)

    // The shop's own tag stays first, because it is part of the idempotency keys that Stripe has seen.
    const ownTags = secretsFile?.marks ?? []
    const marks = [...new Set([...ownTags, ...settings.marks])]
    this.settings = { ...settings, marks, currency: currency || settings.currency }

    if (secretsFile !== null) {
      const { key, since, account, mail } = secretsFile
      this.secrets = { key, since, account, mail }
    }

    const { ino } = await stat(this.#dataDirectory)
    const hasForeignTags = marks.some(shopTag => !ownTags.includes(shopTag))
    this.isCopy = this.hasStore && (secretsFile?.folder !== ino || hasForeignTags)
  }

  async #listImages(): Promise<void> {
    const directory = join(this.#directory, 'pictures')
    const names = statSync(directory, { throwIfNoEntry: false }) ? await readdir(directory) : []
    const images = await Promise.all(
      names
        .filter(name => imageFilePattern.test(name))
        .map(async name => ({ name, stats: await stat(join(directory, name)) })),
    )

    for (const { name, stats } of images.sort((a, b) => a.stats.mtimeMs - b.stats.mtimeMs)) {
      this.imageVersions.set(name, `${stats.ino.toString(36)}-${Math.floor(stats.mtimeMs).toString(36)}`)
    }
  }
}
