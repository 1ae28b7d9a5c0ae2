import { randomBytes } from 'node:crypto'
import { mkdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { BazaarError } from '@bazaar/contract'
import { DurableJSONFile } from '@bazaar/service'
import { Low } from 'lowdb'
import { type MailAccount, newSettings, type StoreChange, type StoreSettings } from './settings.ts'
import { Stripe } from './stripe.ts'

/** The storefront's secrets, such as the Stripe key. They must never appear in a backup, a response or a message. */
interface Secrets {
  key: string
  since: string
  account: string | null
  /**
   * Random ids that tag this shop's Stripe payments. New payments get `marks[0]`.
   * A copy of a shop also takes over the original's ids once the owner confirms that the original is gone.
   */
  marks: string[]
  /** The inode of the data folder when this file was written. A different inode shows that the folder has been copied. */
  folder: number
  mail: MailAccount | null
}

type StoreState = 'none' | 'closed' | 'soon' | 'open' | 'down'

interface StoreOptions {
  readonly stripeUrl: string
  /** The value of the option `--currency`; '' if the option was not given. */
  readonly currency: string
}

/** The online storefront's settings, secrets and connection to Stripe. */
export class Store {
  readonly folder: string
  readonly #options: StoreOptions
  readonly #settings: Low<StoreSettings>
  readonly #secrets: Low<Secrets | null>
  #inode = 0
  stripe: Stripe | null = null

  private constructor(folder: string, options: StoreOptions) {
    this.folder = folder
    this.#options = options
    this.#settings = new Low(new DurableJSONFile<StoreSettings>(join(folder, 'settings.json')), newSettings)
    this.#secrets = new Low(new DurableJSONFile<Secrets | null>(join(folder, 'secrets.json')), null)
  }

  static async open(data: string, options: StoreOptions): Promise<Store> {
    const store = new Store(join(data, 'store'), options)
    const [{ ino }] = await Promise.all([stat(data), store.#settings.read(), store.#secrets.read()])
    store.#inode = ino
    store.#settings.data = { ...newSettings, ...store.settings }

    if (store.secrets !== null && store.secrets.folder !== ino) {
      await store.#begin({ ...store.secrets, folder: ino, marks: [] })
    } else {
      store.#connect()
    }

    return store
  }

  get settings(): Readonly<StoreSettings> {
    return this.#settings.data
  }

  get currency(): string {
    return this.#options.currency || this.settings.currency
  }

  get secrets(): Readonly<Secrets> | null {
    return this.#secrets.data
  }

  /** Whether the storefront has ever been set up. Setting it up generates the first shop id in `marks`. */
  get exists(): boolean {
    return this.settings.marks.length > 0
  }

  /** Whether the data folder was copied from another shop. A copy keeps the original's `marks` in its settings only. */
  get isCopy(): boolean {
    const own = this.secrets?.marks ?? []
    return this.settings.marks.some(mark => !own.includes(mark))
  }

  get isTest(): boolean {
    return this.secrets?.key.includes('_test_') === true
  }

  get state(): StoreState {
    const { isOpen, opens } = this.settings
    if (this.stripe === null) return this.exists ? 'closed' : 'none'
    if (!isOpen) return 'closed'
    if (opens !== null && Date.parse(opens) > Date.now()) return 'soon'

    return this.stripe.isDown ? 'down' : 'open'
  }

  /** Whether `mark`, the shop id on a payment page, is this shop's. Several shops may share one Stripe account. */
  isOurs(mark: string): boolean {
    return this.secrets?.marks.includes(mark) === true
  }

  /** Changes the given settings and leaves the others. @throws BazaarError INVALID if Stripe refuses the key */
  async change({ key, mail, oldIsGone, ...settings }: StoreChange): Promise<void> {
    // Once set, by `--currency` or by an earlier change, the currency cannot be changed.
    const currency = this.currency || (settings.currency ?? '')
    if (settings.currency !== undefined && settings.currency !== currency) {
      throw new BazaarError('INVALID', `currency must stay ${currency}, got ${settings.currency}`)
    }

    if (key !== undefined) {
      if (currency === '') throw new BazaarError('INVALID', 'currency is missing: a store needs one, such as EUR')
      await this.#begin({ ...(await this.#checked(key)), mail: this.secrets?.mail ?? null })
      settings.isOpen ??= true
    }

    if (mail !== undefined || oldIsGone === true) {
      const { secrets } = this
      if (secrets === null) throw new BazaarError('INVALID', 'key is missing: the store first needs the key of Stripe')
      const marks = oldIsGone ? [...new Set([...secrets.marks, ...this.settings.marks])] : secrets.marks
      await this.#write(this.#secrets, { ...secrets, marks, mail: mail === undefined ? secrets.mail : mail })
    }

    await this.#save({ ...settings, currency })
  }

  /** Sets the description of a product; '' removes it. */
  async describe(name: string, text: string): Promise<void> {
    const { [name]: _, ...others } = this.settings.texts
    await this.#save({ texts: text === '' ? others : { ...others, [name]: text } })
  }

  async #checked(key: string): Promise<Omit<Secrets, 'mail'>> {
    const stripe = new Stripe(key, this.#options.stripeUrl)
    try {
      await stripe.events([], Math.floor(Date.now() / 1000))
      const account = await stripe.account()
      const marks = this.secrets?.marks ?? []
      return { key, since: new Date().toISOString(), account, marks, folder: this.#inode }
    } catch (error) {
      throw new BazaarError('INVALID', `key must be one that Stripe accepts: ${(error as Error).message}`)
    } finally {
      await stripe.close()
    }
  }

  /** Saves the secrets and reconnects to Stripe. On first use, generates the random id that tags this shop's payments. */
  async #begin(secrets: Secrets): Promise<void> {
    const marks = secrets.marks.length > 0 ? secrets.marks : [randomBytes(9).toString('base64url')]
    await this.#save({ marks: [...new Set([...this.settings.marks, ...marks])] })
    await this.#write(this.#secrets, { ...secrets, marks })
    const before = this.stripe
    this.#connect()
    await before?.close()
  }

  #connect(): void {
    this.stripe = this.secrets && new Stripe(this.secrets.key, this.#options.stripeUrl)
  }

  #save(change: Partial<StoreSettings>): Promise<void> {
    return this.#write(this.#settings, { ...this.settings, ...change })
  }

  /** Saves the data. If that fails, the old data stays in use. */
  async #write<Data>(low: Low<Data>, data: Data): Promise<void> {
    const before = low.data
    low.data = data
    try {
      await mkdir(this.folder, { recursive: true, mode: 0o700 })
      await low.write()
    } catch (error) {
      low.data = before
      throw new BazaarError('OVERLOADED', `the settings of the store cannot be saved: ${(error as Error).message}`)
    }
  }
}
