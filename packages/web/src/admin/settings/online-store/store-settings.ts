import type { StoreChange } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { ApiRequestError, apiGet, requestWithRetry, startPolling } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { persistedSignal } from '../../../shared/storage.ts'
import type { StoreSettingsResponse } from '../../../shared/store-types.ts'
import { formatPlainAmount } from '../../format.ts'
import { parsePriceInput, parseQuantityInput, requireValidNumber } from '../../products/number-input.ts'
import { clearSalesReports } from '../../sales/sales-report.ts'
import { loadShopInfo } from '../../shop-state.ts'
import { formatCountries, parseCountries } from './countries.ts'

export type PolicyDraft = { title: string; text: string }

/** A shipping method as typed into the form. */
export type ShippingMethodDraft = PolicyDraft & { countries: string; price: string; extraItemPrice: string }

/** The store's settings as typed into the form. */
interface StoreFormValues
  extends Pick<StoreSettingsResponse, 'name' | 'text' | 'hasVAT' | 'currency' | 'promotionCodes'> {
  pages: readonly PolicyDraft[]
  delivery: readonly ShippingMethodDraft[]
  /** When the store opens, such as `2026-12-24T18:00`, in the browser's time zone. Empty means immediately. */
  opens: string
  payMinutes: string
  maxItemsPerProduct: string
  /** `inclusive`, `exclusive`, or '' if Stripe Tax is off. */
  stripeTax: string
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
  maxItemsPerProduct: t('Most items per product in a cart'),
  promotionCodes: t('Accept discount codes'),
  stripeTax: t('Tax'),
}

const pollIntervalMs = 10_000

export const storeSettings = signal<StoreSettingsResponse | null>(null)

/** The unsaved edits. `now` is the edited value, and `seen` is the value that the field had before. */
type Drafts = {
  readonly [Name in Field]?: { readonly now: StoreFormValues[Name]; readonly seen: StoreFormValues[Name] }
}
export const storeDrafts = persistedSignal<Drafts>('store', {})

const isDeepEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

export const pollStoreSettings = (): (() => void) => startPolling(pollIntervalMs, loadStoreSettings)

async function loadStoreSettings(): Promise<StoreSettingsResponse> {
  const { data } = await apiGet<{ data: StoreSettingsResponse }>('/store')
  storeSettings.value = data
  return data
}

function toFormValues(store: StoreSettingsResponse): StoreFormValues {
  const { delivery, opens, payMinutes, maxItemsPerProduct, stripeTax, ...otherFields } = store
  const opensAt = new Date(opens ?? 0)
  const localOpensAt = new Date(opensAt.getTime() - opensAt.getTimezoneOffset() * 60_000)
  return {
    ...otherFields,
    delivery: delivery.map(({ title, text = '', countries, price, extraItemPrice }) => ({
      title,
      text,
      countries: formatCountries(countries),
      price: formatPlainAmount(price),
      extraItemPrice: extraItemPrice ? formatPlainAmount(extraItemPrice) : '',
    })),
    opens: opensAt.getTime() > Date.now() ? localOpensAt.toISOString().slice(0, 16) : '',
    payMinutes: String(payMinutes),
    maxItemsPerProduct: String(maxItemsPerProduct),
    stripeTax: stripeTax ?? '',
  }
}

export function getStoreFormValues(store: StoreSettingsResponse): StoreFormValues {
  const editedEntries = Object.entries(storeDrafts.value).map(([name, { now }]) => [name, now])
  return { ...toFormValues(store), ...Object.fromEntries(editedEntries) }
}

export function setStoreDraft<Name extends Field>(name: Name, value: StoreFormValues[Name]): void {
  const { [name]: existingDraft, ...otherDrafts } = storeDrafts.peek()
  const seen = existingDraft?.seen ?? toFormValues(storeSettings.peek() as StoreSettingsResponse)[name]
  storeDrafts.value = isDeepEqual(value, seen) ? otherDrafts : { ...otherDrafts, [name]: { now: value, seen } }
}

/** Converts each field's input to the value that the API expects. Invalid input throws an `ApiRequestError`. */
const fieldParsers: { [Name in Field]?: (input: StoreFormValues[Name]) => unknown } = {
  delivery: methods =>
    methods.filter(isRowFilled).map(({ title, text, countries, price, extraItemPrice }) => {
      const { codes, unknown } = parseCountries(countries)
      if (unknown !== undefined) throw invalidInputError(t('“{unknown}” is no country that Stripe knows', { unknown }))
      if (title.trim() === '') throw invalidInputError(t('each way of delivery needs a name'))

      return {
        title: title.trim(),
        text: text.trim() || undefined,
        countries: codes,
        price: requireValidNumber(parsePriceInput(price || '0')),
        extraItemPrice: extraItemPrice ? requireValidNumber(parsePriceInput(extraItemPrice)) : undefined,
      }
    }),
  pages: pages => pages.filter(isRowFilled),
  opens: opens => (opens === '' ? null : new Date(opens).toISOString()),
  payMinutes: minutes => requireValidNumber(parseQuantityInput(minutes)),
  maxItemsPerProduct: count => requireValidNumber(parseQuantityInput(count)),
  stripeTax: mode => mode || null,
  hasVAT: Boolean,
  promotionCodes: Boolean,
}

const invalidInputError = (message: string) => new ApiRequestError('INVALID', message)

export const isRowFilled = (row: object): boolean => Object.values(row).some(text => text.trim() !== '')

/** Removes empty rows from the end of a list. Empty rows in the middle stay, so rows don't jump during typing. */
export const trimTrailingEmptyRows = <Row extends object>(rows: readonly Row[]): readonly Row[] =>
  rows.slice(0, rows.findLastIndex(isRowFilled) + 1)

/** Saves only the fields that were edited here, so two owners don't undo each other's changes. */
export async function saveStoreDrafts(): Promise<void> {
  const drafts = storeDrafts.peek()
  const names = Object.keys(drafts) as Field[]
  if (names.length === 0) return

  const updates = names.map(name => {
    const parse = fieldParsers[name] ?? String
    return [name, parse(drafts[name]?.now as never)]
  })

  const serverValues = toFormValues(await loadStoreSettings())
  const conflicts = names.filter(name => !isDeepEqual(serverValues[name], drafts[name]?.seen))
  if (conflicts.length > 0) {
    // Someone else has changed the same fields. Warn once; saving again overwrites their values.
    const rebasedDrafts = conflicts.map(name => [name, { now: drafts[name]?.now, seen: serverValues[name] }])
    storeDrafts.value = { ...drafts, ...Object.fromEntries(rebasedDrafts) }
    const fields = conflicts.map(name => storeFieldLabels[name]).join(', ')
    throw invalidInputError(t('somebody else has changed this, too: {fields}. Save again to have yours', { fields }))
  }

  await saveStoreSettings(Object.fromEntries(updates))

  // Keep the edits that were made during the request, because they aren't saved yet.
  const remainingDrafts = Object.entries(storeDrafts.peek()).filter(
    ([name, { now }]) => !isDeepEqual(now, drafts[name as Field]?.now),
  )
  storeDrafts.value = Object.fromEntries(remainingDrafts)
}

/**
 * Saves store settings. This bypasses the outbox, which would write a secret key to browser storage.
 * `explainRejection` turns a rejection by Stripe or the mail server into a sentence for the owner.
 */
export async function saveStoreSettings(
  body: StoreChange,
  explainRejection?: (message: string) => string,
): Promise<void> {
  try {
    const { data } = await requestWithRetry<{ data: StoreSettingsResponse }>('PUT', '/store', { body })
    storeSettings.value = data
  } catch (error) {
    if (!(error instanceof ApiRequestError && error.reason === 'INVALID' && explainRejection)) throw error

    throw invalidInputError(explainRejection(error.message))
  }

  // Voiding test orders also changes the reports of past days.
  if (body.key !== undefined || body.voidTestOrders) clearSalesReports()
  await loadShopInfo()
}
