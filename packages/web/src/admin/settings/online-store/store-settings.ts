import { signal } from '@preact/signals'
import { ApiRequestError, apiGet, requestWithRetry, startPolling } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { persistedSignal } from '../../../shared/storage.ts'
import { formatPlainAmount } from '../../format.ts'
import { parsePriceInput, parseQuantityInput, requireValidNumber } from '../../products/inline-edit.tsx'
import { loadShopInfo } from '../../shop-state.ts'
import { formatCountries, parseCountries } from './countries.ts'

export type PolicyDraft = { title: string; text: string }

/** The settings and the state of the online store, as the shop sends them to its owner */
export interface StoreSettingsResponse {
  name: string
  text: string
  delivery: readonly { title: string; text?: string; countries: readonly string[]; price: number }[]
  pages: readonly PolicyDraft[]
  opens: string | null
  hasVAT: boolean
  payMinutes: number
  currency: string
  state: 'none' | 'closed' | 'soon' | 'open' | 'down'
  isTest: boolean
  stripe: { account: string | null; since: string; trouble: string | null } | null
  mail: { host: string; port: number; user: string; from: string; trouble: string | null } | null
  isCopy: boolean
}

/** A delivery method as typed into the form */
export type ShippingMethodDraft = PolicyDraft & { countries: string; price: string }

/** The store's settings as typed into the form */
interface StoreFormValues extends Pick<StoreSettingsResponse, 'name' | 'text' | 'pages' | 'hasVAT' | 'currency'> {
  delivery: readonly ShippingMethodDraft[]
  /** When the store opens, such as `2026-12-24T18:00`, in the time zone of this browser. Empty means at once. */
  opens: string
  payMinutes: string
}

type Field = keyof StoreFormValues

export const storeFieldLabels: Readonly<Record<Field, string>> = {
  name: t('Name'),
  text: t('A sentence below it'),
  delivery: t('Delivery'),
  pages: t('Imprint, terms and other pages'),
  opens: t('Opens (empty: now)'),
  hasVAT: t('Prices have VAT in them'),
  payMinutes: t('Minutes to pay'),
  currency: t('Currency, such as EUR'),
}

const askedEveryMs = 10_000

export const storeSettings = signal<StoreSettingsResponse | null>(null)

/** Typed values that are not saved yet, each with the value that the field had before */
type Drafts = {
  readonly [Name in Field]?: { readonly now: StoreFormValues[Name]; readonly seen: StoreFormValues[Name] }
}
export const storeDrafts = persistedSignal<Drafts>('store', {})

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other)

export const pollStoreSettings = (): (() => void) => startPolling(askedEveryMs, readStore)

async function readStore(): Promise<StoreSettingsResponse> {
  const { data } = await apiGet<{ data: StoreSettingsResponse }>('/store')
  storeSettings.value = data
  return data
}

function shown({ delivery, opens, payMinutes, ...others }: StoreSettingsResponse): StoreFormValues {
  const at = new Date(opens ?? 0)
  const inZone = new Date(at.getTime() - at.getTimezoneOffset() * 60_000)
  return {
    ...others,
    delivery: delivery.map(({ title, text = '', countries, price }) => {
      return { title, text, countries: formatCountries(countries), price: formatPlainAmount(price) }
    }),
    opens: at.getTime() > Date.now() ? inZone.toISOString().slice(0, 16) : '',
    payMinutes: String(payMinutes),
  }
}

export function getStoreFormValues(store: StoreSettingsResponse): StoreFormValues {
  const typed = Object.entries(storeDrafts.value).map(([name, { now }]) => [name, now])
  return { ...shown(store), ...Object.fromEntries(typed) }
}

export function setStoreDraft<Name extends Field>(name: Name, now: StoreFormValues[Name]): void {
  const { [name]: before, ...others } = storeDrafts.peek()
  const seen = before?.seen ?? shown(storeSettings.peek() as StoreSettingsResponse)[name]
  storeDrafts.value = isSame(now, seen) ? others : { ...others, [name]: { now, seen } }
}

/** For each form field, converts the user's input to the value that the API expects. Throws a `ApiRequestError` for bad input. */
const meaning: { [Name in Field]?: (typed: StoreFormValues[Name]) => unknown } = {
  delivery: ways =>
    ways.filter(isRowFilled).map(({ title, text, countries, price }) => {
      const { codes, unknown } = parseCountries(countries)
      if (unknown !== undefined) throw refusal(t('“{unknown}” is no country that Stripe knows', { unknown }))
      if (title.trim() === '') throw refusal(t('each way of delivery needs a name'))

      return {
        title: title.trim(),
        text: text.trim() || undefined,
        countries: codes,
        price: requireValidNumber(parsePriceInput(price || '0')),
      }
    }),
  pages: pages => pages.filter(isRowFilled),
  opens: opens => (opens === '' ? null : new Date(opens).toISOString()),
  payMinutes: minutes => requireValidNumber(parseQuantityInput(minutes)),
  hasVAT: Boolean,
}

const refusal = (why: string) => new ApiRequestError('INVALID', why)

export const isRowFilled = (row: object): boolean => Object.values(row).some(text => text.trim() !== '')

/** Removes empty rows from the end of a form's list. Empty rows in the middle stay, so that rows do not jump during typing. */
export const trimTrailingEmptyRows = <Row extends object>(rows: readonly Row[]): readonly Row[] =>
  rows.slice(0, rows.findLastIndex(isRowFilled) + 1)

/** Saves only the fields that were changed here, so that two owners do not undo each other's changes. */
export async function saveStoreDrafts(): Promise<void> {
  const sent = storeDrafts.peek()
  const names = Object.keys(sent) as Field[]
  if (names.length === 0) return

  const wanted = names.map(name => [name, (meaning[name] ?? String)(sent[name]?.now as never)])
  const there = shown(await readStore())
  const others = names.filter(name => !isSame(there[name], sent[name]?.seen))
  if (others.length > 0) {
    // Another user has changed the same fields. Warns once: saving again overwrites that user's values.
    const known = others.map(name => [name, { now: sent[name]?.now, seen: there[name] }])
    storeDrafts.value = { ...sent, ...Object.fromEntries(known) }
    const fields = others.map(name => storeFieldLabels[name]).join(', ')
    throw refusal(t('somebody else has changed this, too: {fields}. Save again to have yours', { fields }))
  }

  await saveStoreSettings(Object.fromEntries(wanted))
  // Keeps texts that were typed during the request, because they are not saved yet.
  const left = Object.entries(storeDrafts.peek()).filter(([name, { now }]) => !isSame(now, sent[name as Field]?.now))
  storeDrafts.value = Object.fromEntries(left)
}

/**
 * Saves store settings. Bypasses the retry queue (outbox.ts), which would store a secret key in the browser.
 * `refused` turns an error message from another service, such as Stripe, into a sentence for the owner.
 */
export async function saveStoreSettings(body: object, refused?: (why: string) => string): Promise<void> {
  try {
    storeSettings.value = (await requestWithRetry<{ data: StoreSettingsResponse }>('PUT', '/store', { body })).data
  } catch (error) {
    if (!(error instanceof ApiRequestError && error.reason === 'INVALID' && refused)) throw error
    throw refusal(refused(error.message.replace(/^.*?: (Stripe says: )?/, '')))
  }

  await loadShopInfo()
}
