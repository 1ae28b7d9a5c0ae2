import type { Product } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import type { StoreSettingsResponse } from '../admin/settings/online-store/store-settings.ts'
import { catchApiError, requestWithRetry } from '../shared/api.ts'
import { serverNow, syncServerClock } from '../shared/clock.ts'
import { getCurrencyFormatter } from '../shared/format.ts'
import { language } from '../shared/i18n.ts'

/** How often the page reads how many units are left, in ms: in an open store, in a closed store, and in a hidden page */
const pauses = { open: 4_000, closed: 15_000, hidden: 60_000 }

type StoreInfo = Omit<StoreSettingsResponse, 'stripe' | 'mail' | 'isCopy'> & { now: number }
export type StorefrontShippingMethod = StoreInfo['delivery'][number]

export interface StorefrontProduct extends Product {
  /** Units in baskets that are not paid yet. */
  inBaskets: number
  text?: string
  /** The path of the picture, relative to the page */
  picture?: string
}

export const storeInfo = signal<StoreInfo | null>(null)
export const storefrontProducts = signal<ReadonlyMap<string, StorefrontProduct>>(new Map())

/** The store's state. It switches to `open` locally at opening time, so that thousands of browsers need not ask at once. */
export const storeState = computed(() => {
  const { state, opens } = storeInfo.value ?? { state: 'none', opens: null }
  return state === 'soon' && serverNow.value >= Date.parse(opens ?? '') ? 'open' : state
})

export const formatStorePrice = (sum: number): string =>
  getCurrencyFormatter(storeInfo.value?.currency ?? '').format(sum)
export const getDisplayName = ({ name, title = name }: StorefrontProduct): string => title

/** Sends a GET without a token, so that the owner, too, sees what customers see. */
export const getAnonymously = <T>(path: string): Promise<T> => requestWithRetry('GET', path, { authToken: null })

export async function loadStoreInfo(): Promise<void> {
  const { data } = await getAnonymously<{ data: StoreInfo }>('/store')
  syncServerClock(data.now)
  storeInfo.value = data
}

export async function loadStorefrontProducts(): Promise<void> {
  const { data, state } = await getAnonymously<{ data: StorefrontProduct[]; state: string }>('/store/products')
  storefrontProducts.value = new Map(data.map(piece => [piece.name, piece]))
  if (state !== storeState.value) await loadStoreInfo()
}

export async function pollStorefrontProducts(): Promise<void> {
  let wake = () => {}
  document.addEventListener('visibilitychange', () => document.hidden || wake())
  for (;;) {
    // Errors are ignored: the page keeps its old data until the next poll.
    await catchApiError(loadStorefrontProducts)
    const pause = pauses[document.hidden ? 'hidden' : storeState.value === 'open' ? 'open' : 'closed']
    await new Promise<void>(resolve => {
      wake = resolve
      // The pause is random. Otherwise 2,000 pages that were opened together would always ask together.
      setTimeout(resolve, pause * (0.5 + Math.random()))
    })
  }
}

/** One product card: the sizes of one article, such as `Tour shirt, red, M` and `Tour shirt, red, L`. */
export type ProductGroup = { title: string; variants: { size: string; product: StorefrontProduct }[] }

export const productGroups = computed((): ProductGroup[] => {
  const groups = new Map<string, ProductGroup['variants']>()
  for (const piece of storefrontProducts.value.values()) {
    // A product without a size gets a card of its own. Its group key starts with a line break, which no real title has.
    const [, title = `\n${piece.name}`, size = ''] = /^(.+)(?: - |, )(.+)$/.exec(getDisplayName(piece)) ?? []
    groups.set(title, [...(groups.get(title) ?? []), { size, product: piece }])
  }

  return [...groups].map(([title, sizes]) =>
    sizes.length > 1
      ? { title, variants: sizes.sort((one, other) => compareSizes(one.size, other.size)) }
      : {
          title: sizes.map(({ product }) => getDisplayName(product)).join(),
          variants: sizes.map(each => ({ ...each, size: '' })),
        },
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
