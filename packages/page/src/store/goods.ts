import type { Product } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { ask, refusalOf } from '../api.ts'
import { now, setClock } from '../clock.ts'
import { moneyFormat } from '../counts.ts'
import type { OwnersStore } from '../online/store.ts'
import { language } from '../say.ts'

/** How often the page reads how many units are left, in ms: in an open store, in a closed store, and in a hidden page */
const pauses = { open: 4_000, closed: 15_000, hidden: 60_000 }

type StoreFacts = Omit<OwnersStore, 'stripe' | 'mail' | 'isCopy'> & { now: number }
export type Delivery = StoreFacts['delivery'][number]

export interface Piece extends Product {
  /** Units in baskets that are not paid yet. */
  inBaskets: number
  text?: string
  /** The path of the picture, relative to the page */
  picture?: string
}

export const storeFacts = signal<StoreFacts | null>(null)
export const pieces = signal<ReadonlyMap<string, Piece>>(new Map())

/** The store's state. It switches to `open` locally at opening time, so that thousands of browsers need not ask at once. */
export const storeState = computed(() => {
  const { state, opens } = storeFacts.value ?? { state: 'none', opens: null }
  return state === 'soon' && now.value >= Date.parse(opens ?? '') ? 'open' : state
})

export const inMoney = (sum: number): string => moneyFormat(storeFacts.value?.currency ?? '').format(sum)
export const nameOf = ({ name, title = name }: Piece): string => title

/** Sends a GET without a token, so that the owner, too, sees what customers see. */
export const askShop = <T>(path: string): Promise<T> => ask('GET', path, { as: null })

export async function readStore(): Promise<void> {
  const { data } = await askShop<{ data: StoreFacts }>('/store')
  setClock(data.now)
  storeFacts.value = data
}

export async function readPieces(): Promise<void> {
  const { data, state } = await askShop<{ data: Piece[]; state: string }>('/store/products')
  pieces.value = new Map(data.map(piece => [piece.name, piece]))
  if (state !== storeState.value) await readStore()
}

export async function followGoods(): Promise<void> {
  let wake = () => {}
  document.addEventListener('visibilitychange', () => document.hidden || wake())
  for (;;) {
    // Errors are ignored: the page keeps its old data until the next poll.
    await refusalOf(readPieces)
    const pause = pauses[document.hidden ? 'hidden' : storeState.value === 'open' ? 'open' : 'closed']
    await new Promise<void>(resolve => {
      wake = resolve
      // The pause is random. Otherwise 2,000 pages that were opened together would always ask together.
      setTimeout(resolve, pause * (0.5 + Math.random()))
    })
  }
}

/** One product card: the sizes of one article, such as `Tour shirt, red, M` and `Tour shirt, red, L`. */
export type Card = { title: string; sizes: { size: string; piece: Piece }[] }

export const cards = computed((): Card[] => {
  const groups = new Map<string, Card['sizes']>()
  for (const piece of pieces.value.values()) {
    // A product without a size gets a card of its own. Its group key starts with a line break, which no real title has.
    const [, title = `\n${piece.name}`, size = ''] = /^(.+)(?: - |, )(.+)$/.exec(nameOf(piece)) ?? []
    groups.set(title, [...(groups.get(title) ?? []), { size, piece }])
  }

  return [...groups].map(([title, sizes]) =>
    sizes.length > 1
      ? { title, sizes: sizes.sort((one, other) => compareSizes(one.size, other.size)) }
      : { title: sizes.map(({ piece }) => nameOf(piece)).join(), sizes: sizes.map(each => ({ ...each, size: '' })) },
  )
})

const inOrder = new Intl.Collator(language, { numeric: true })

/** Sorts sizes as XS, S, M, L, XL, 2XL, and other texts as in a dictionary, with 9 before 10. */
const compareSizes = (one: string, other: string): number => rankOf(one) - rankOf(other) || inOrder.compare(one, other)

function rankOf(size: string): number {
  const [, times, more = '', letter] = /^(\d?)(X*)([SML])$/i.exec(size) ?? []
  const far = 1 + (Number(times) || more.length)
  return letter === undefined ? Number.NaN : ({ S: -far, M: 0, L: far }[letter.toUpperCase()] ?? 0)
}
