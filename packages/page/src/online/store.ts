import { signal } from '@preact/signals'
import { ask, call, readEvery, ShopRefusal } from '../api.ts'
import { readFacts } from '../live.ts'
import { taken, typedPrice, typedUnits } from '../products/edits.tsx'
import { say } from '../say.ts'
import { keptSignal } from '../storage.ts'
import { plain } from '../words.ts'
import { countriesIn, readCountries } from './countries.ts'

export type Page = { title: string; text: string }

/** The settings and the state of the online store, as the shop sends them to its owner */
export interface OwnersStore {
  name: string
  text: string
  delivery: readonly { title: string; text?: string; countries: readonly string[]; price: number }[]
  pages: readonly Page[]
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
export type Way = Page & { countries: string; price: string }

/** The store's settings as typed into the form */
interface Typed extends Pick<OwnersStore, 'name' | 'text' | 'pages' | 'hasVAT' | 'currency'> {
  delivery: readonly Way[]
  /** When the store opens, such as `2026-12-24T18:00`, in the time zone of this browser. Empty means at once. */
  opens: string
  payMinutes: string
}

type Field = keyof Typed

export const labels: Readonly<Record<Field, string>> = {
  name: say('Name'),
  text: say('A sentence below it'),
  delivery: say('Delivery'),
  pages: say('Imprint, terms and other pages'),
  opens: say('Opens (empty: now)'),
  hasVAT: say('Prices have VAT in them'),
  payMinutes: say('Minutes to pay'),
  currency: say('Currency, such as EUR'),
}

const askedEveryMs = 10_000

export const store = signal<OwnersStore | null>(null)

/** Typed values that are not saved yet, each with the value that the field had before */
type Drafts = { readonly [Name in Field]?: { readonly now: Typed[Name]; readonly seen: Typed[Name] } }
export const drafts = keptSignal<Drafts>('store', {})

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other)

export const followStore = (): (() => void) => readEvery(askedEveryMs, readStore)

async function readStore(): Promise<OwnersStore> {
  const { data } = await call<{ data: OwnersStore }>('/store')
  store.value = data
  return data
}

function shown({ delivery, opens, payMinutes, ...others }: OwnersStore): Typed {
  const at = new Date(opens ?? 0)
  const inZone = new Date(at.getTime() - at.getTimezoneOffset() * 60_000)
  return {
    ...others,
    delivery: delivery.map(({ title, text = '', countries, price }) => {
      return { title, text, countries: countriesIn(countries), price: plain(price) }
    }),
    opens: at.getTime() > Date.now() ? inZone.toISOString().slice(0, 16) : '',
    payMinutes: String(payMinutes),
  }
}

export function typedNow(store: OwnersStore): Typed {
  const typed = Object.entries(drafts.value).map(([name, { now }]) => [name, now])
  return { ...shown(store), ...Object.fromEntries(typed) }
}

export function type<Name extends Field>(name: Name, now: Typed[Name]): void {
  const { [name]: before, ...others } = drafts.peek()
  const seen = before?.seen ?? shown(store.peek() as OwnersStore)[name]
  drafts.value = isSame(now, seen) ? others : { ...others, [name]: { now, seen } }
}

/** For each form field, converts the user's input to the value that the API expects. Throws a `ShopRefusal` for bad input. */
const meaning: { [Name in Field]?: (typed: Typed[Name]) => unknown } = {
  delivery: ways =>
    ways.filter(isFilled).map(({ title, text, countries, price }) => {
      const { codes, unknown } = readCountries(countries)
      if (unknown !== undefined) throw refusal(say('“{unknown}” is no country that Stripe knows', { unknown }))
      if (title.trim() === '') throw refusal(say('each way of delivery needs a name'))

      return {
        title: title.trim(),
        text: text.trim() || undefined,
        countries: codes,
        price: taken(typedPrice(price || '0')),
      }
    }),
  pages: pages => pages.filter(isFilled),
  opens: opens => (opens === '' ? null : new Date(opens).toISOString()),
  payMinutes: minutes => taken(typedUnits(minutes)),
  hasVAT: Boolean,
}

const refusal = (why: string) => new ShopRefusal('INVALID', why)

export const isFilled = (row: object): boolean => Object.values(row).some(text => text.trim() !== '')

/** Removes empty rows from the end of a form's list. Empty rows in the middle stay, so that rows do not jump during typing. */
export const filled = <Row extends object>(rows: readonly Row[]): readonly Row[] =>
  rows.slice(0, rows.findLastIndex(isFilled) + 1)

/** Saves only the fields that were changed here, so that two owners do not undo each other's changes. */
export async function saveDrafts(): Promise<void> {
  const sent = drafts.peek()
  const names = Object.keys(sent) as Field[]
  if (names.length === 0) return

  const wanted = names.map(name => [name, (meaning[name] ?? String)(sent[name]?.now as never)])
  const there = shown(await readStore())
  const others = names.filter(name => !isSame(there[name], sent[name]?.seen))
  if (others.length > 0) {
    // Another user has changed the same fields. Warns once: saving again overwrites that user's values.
    const known = others.map(name => [name, { now: sent[name]?.now, seen: there[name] }])
    drafts.value = { ...sent, ...Object.fromEntries(known) }
    const fields = others.map(name => labels[name]).join(', ')
    throw refusal(say('somebody else has changed this, too: {fields}. Save again to have yours', { fields }))
  }

  await change(Object.fromEntries(wanted))
  // Keeps texts that were typed during the request, because they are not saved yet.
  const left = Object.entries(drafts.peek()).filter(([name, { now }]) => !isSame(now, sent[name as Field]?.now))
  drafts.value = Object.fromEntries(left)
}

/**
 * Saves store settings. Bypasses the retry queue (outbox.ts), which would store a secret key in the browser.
 * `refused` turns an error message from another service, such as Stripe, into a sentence for the owner.
 */
export async function change(body: object, refused?: (why: string) => string): Promise<void> {
  try {
    store.value = (await ask<{ data: OwnersStore }>('PUT', '/store', { body })).data
  } catch (error) {
    if (!(error instanceof ShopRefusal && error.reason === 'INVALID' && refused)) throw error
    throw refusal(refused(error.message.replace(/^.*?: (Stripe says: )?/, '')))
  }

  await readFacts()
}
