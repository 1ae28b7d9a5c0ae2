import { randomBytes } from 'node:crypto'
import { BazaarError, createSerialQueue } from '@bazaar/contract'
import type { SharedState } from '../records/shared-state.ts'
import type { LegacyImport } from './legacy-import.ts'
import { checkAccount } from './mail.ts'
import type { OnlineStore } from './online-store.ts'
import type { MailAccount, StoreChange, StoreSecrets, StoreSettings } from './settings.ts'
import { createSnapshotWrites } from './store-records.ts'
import { Stripe } from './stripe.ts'

/** How often a change is applied again after losing to another server's. Each loss means that one was saved. */
const maxSaveAttempts = 20

export interface SettingsEditorDeps {
  readonly store: OnlineStore
  readonly shared: SharedState
  readonly legacy: LegacyImport
  readonly stripeUrl: string
}

type StripeCredentials = Omit<StoreSecrets, 'mail'>

/** A change whose credentials Stripe and the mail server have accepted. */
interface VerifiedChange {
  readonly settings: Partial<StoreSettings>
  readonly credentials?: StripeCredentials | undefined
  readonly mail?: MailAccount | null | undefined
  readonly needsNewMark?: boolean
}

/** Applies the owner's changes to the store's settings and secrets. */
export class SettingsEditor {
  readonly #deps: SettingsEditorDeps
  /** This server's changes are saved in turn, so they only ever conflict with those of other servers. */
  readonly #enqueue = createSerialQueue()

  constructor(deps: SettingsEditorDeps) {
    this.#deps = deps
  }

  /** Changes the given settings and keeps the others. @throws BazaarError such as `INVALID` or `UPGRADING` */
  async change({ oldIsGone, ...change }: StoreChange): Promise<void> {
    if (Object.keys(change).length > 0) {
      await this.#deps.legacy.requireFinished()
      await this.#save(await this.#verify(change))
    }

    if (oldIsGone) await this.#confirmCopy()
  }

  async #verify({ key, mail, ...settings }: Omit<StoreChange, 'oldIsGone'>): Promise<VerifiedChange> {
    const { store, shared, stripeUrl } = this.#deps

    // The owner may just have saved something through another server.
    await shared.records.refresh()
    await store.waitUntilLoaded()
    this.#resolveCurrency(settings.currency, key !== undefined)

    // The admin never gets the saved password, so a change without one keeps it.
    const account = mail && { password: store.secrets?.mail?.password, ...mail }
    if (account) await checkAccount(account)

    if (key === undefined) return { settings, mail: account }
    return { settings: { isOpen: true, ...settings }, mail: account, credentials: await verifyKey(key, stripeUrl) }
  }

  async #confirmCopy(): Promise<void> {
    const { store, shared, legacy } = this.#deps
    if (!store.isPaused) return

    if (!(await legacy.waitUntilFinished())) {
      await legacy.files?.confirm()
    } else if (store.exists) {
      // A restored shop reuses order numbers. With a new mark, its idempotency keys differ from the original's.
      await this.#save({ settings: {}, needsNewMark: true })
    }

    await shared.pause.confirm()
  }

  #save(change: VerifiedChange): Promise<void> {
    const { store, shared } = this.#deps

    return this.#enqueue(async () => {
      for (let attempt = 1; ; attempt++) {
        try {
          await this.#write(change)
          return await store.waitUntilLoaded()
        } catch (error) {
          const isConflict = error instanceof BazaarError && error.reason === 'CHANGED'
          if (!isConflict || attempt === maxSaveAttempts) throw error
          await shared.records.refresh()
        }
      }
    })
  }

  async #write(change: VerifiedChange): Promise<void> {
    const { store, shared } = this.#deps
    await store.waitUntilLoaded()

    const { settings, secrets, versions } = store.snapshot
    const hasNewKey = change.credentials !== undefined
    const currency = this.#resolveCurrency(change.settings.currency, hasNewKey)
    const needsNewMark = change.needsNewMark || (hasNewKey && settings.marks.length === 0)
    const marks = needsNewMark ? [randomBytes(9).toString('base64url'), ...settings.marks] : settings.marks

    const newSettings = { ...settings, ...change.settings, currency, marks }
    const writes = await createSnapshotWrites(shared, versions, newSettings, mergeSecrets(secrets, change))
    await shared.records.write([...writes, ...shared.pause.createLocationWrites()])
  }

  /** Once the currency is set, by `--currency` or by an earlier change, it stays. */
  #resolveCurrency(requested: string | undefined, isRequired: boolean): string {
    const currency = this.#deps.store.currency || (requested ?? '')

    if (requested !== undefined && requested !== currency) {
      throw new BazaarError('INVALID', `currency must stay ${currency}, got ${requested}`)
    }
    if (isRequired && currency === '') {
      throw new BazaarError('INVALID', 'currency is missing: a store needs one, such as EUR')
    }

    return currency
  }
}

/** Returns null if the change leaves the secrets as they are. */
function mergeSecrets(current: StoreSecrets | null, { credentials, mail }: VerifiedChange): StoreSecrets | null {
  if (credentials === undefined && mail === undefined) return null

  const stripe = credentials ?? current
  if (stripe === null) throw new BazaarError('INVALID', 'key is missing: enter your Stripe API key first')

  return { ...stripe, mail: mail === undefined ? (current?.mail ?? null) : mail }
}

/** Only reads from Stripe, so a paused shop may do this too. */
async function verifyKey(key: string, stripeUrl: string): Promise<StripeCredentials> {
  const stripe = new Stripe(key, stripeUrl)

  try {
    await stripe.events([], Math.floor(Date.now() / 1000))
    return { key, since: new Date().toISOString(), account: await stripe.account() }
  } catch (error) {
    throw new BazaarError('INVALID', `key must be one that Stripe accepts: ${(error as Error).message}`)
  } finally {
    await stripe.close()
  }
}
