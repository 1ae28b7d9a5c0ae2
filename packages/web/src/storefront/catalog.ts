import { computed, signal } from '@preact/signals'
import { catchApiError, requestWithRetry } from '../shared/api.ts'
import { serverNow, syncServerClock } from '../shared/clock.ts'
import { getCurrencyFormatter } from '../shared/format.ts'
import { language } from '../shared/i18n.ts'
import type { StorefrontProduct, StoreSettingsResponse } from '../shared/store-types.ts'

/** How often the stock is polled in an open store, in a closed store, and in a hidden tab. */
const pollIntervalsMs = { open: 4_000, closed: 15_000, hidden: 60_000 }

type StoreInfo = Omit<StoreSettingsResponse, 'stripe' | 'mail' | 'hasTestOrders'> & { now: number }

export const storefrontInfo = signal<StoreInfo | null>(null)
export const storefrontProducts = signal<ReadonlyMap<string, StorefrontProduct>>(new Map())

/** The store's state. It switches to `open` locally at launch, so thousands of browsers don't all ask at once. */
export const storeState = computed(() => {
  const { state, opens } = storefrontInfo.value ?? { state: 'none', opens: null }
  return state === 'soon' && serverNow.value >= Date.parse(opens ?? '') ? 'open' : state
})

export const formatStorePrice = (amount: number): string =>
  getCurrencyFormatter(storefrontInfo.value?.currency ?? '').format(amount)
export const getDisplayName = ({ name, title = name }: StorefrontProduct): string => title

/** Sends a GET without a token, so even the owner sees what customers see. */
export const getAnonymously = <T>(path: string): Promise<T> => requestWithRetry('GET', path, { authToken: null })

export async function loadStorefrontInfo(): Promise<void> {
  const { data } = await getAnonymously<{ data: StoreInfo }>('/store')
  syncServerClock(data.now)
  storefrontInfo.value = data
}

export async function loadStorefrontProducts(): Promise<void> {
  const { data, state } = await getAnonymously<{ data: StorefrontProduct[]; state: string }>('/store/products')
  storefrontProducts.value = new Map(data.map(product => [product.name, product]))
  if (state !== storeState.value) await loadStorefrontInfo()
}

/** Polls the products for as long as the page is open, and immediately when the tab becomes visible again. */
export async function pollStorefrontProducts(): Promise<void> {
  let wake = () => {}
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden) wake()
  })

  while (true) {
    // After an error, the page keeps its old data until the next poll.
    await catchApiError(loadStorefrontProducts)

    await new Promise<void>(resolve => {
      wake = resolve
      // Without jitter, 2,000 pages that were opened together would always poll together.
      setTimeout(resolve, getPollIntervalMs() * (0.5 + Math.random()))
    })
  }
}

function getPollIntervalMs(): number {
  if (document.hidden) return pollIntervalsMs.hidden
  return storeState.value === 'open' ? pollIntervalsMs.open : pollIntervalsMs.closed
}

/** The products on one card: the sizes of one item, such as `Tour shirt, red, M` and `Tour shirt, red, L`. */
export type ProductGroup = { title: string; variants: { size: string; product: StorefrontProduct }[] }

export const productGroups = computed((): ProductGroup[] => {
  const groups = new Map<string, ProductGroup['variants']>()
  for (const product of storefrontProducts.value.values()) {
    // A product without a size gets its own card. Its key starts with a line break, which no real title has.
    const [, title = `\n${product.name}`, size = ''] = /^(.+)(?: - |, )(.+)$/.exec(getDisplayName(product)) ?? []
    groups.set(title, [...(groups.get(title) ?? []), { size, product }])
  }

  return Array.from(groups, ([title, variants]) => toProductGroup(title, variants))
})

function toProductGroup(title: string, variants: ProductGroup['variants']): ProductGroup {
  const [first] = variants
  if (first !== undefined && variants.length === 1) {
    // With only one variant there is nothing to choose, so what looked like a size is just part of the title.
    return { title: getDisplayName(first.product), variants: [{ ...first, size: '' }] }
  }

  return { title, variants: variants.sort((a, b) => compareSizes(a.size, b.size)) }
}

const collator = new Intl.Collator(language, { numeric: true })

/** Sorts clothing sizes as XS, S, M, L, XL, 2XL, and anything else alphabetically, with 9 before 10. */
const compareSizes = (a: string, b: string): number => getSizeRank(a) - getSizeRank(b) || collator.compare(a, b)

/** Returns how many steps a size is from M: -2 for XS, 1 for L, 3 for 2XL. Returns NaN if it isn't a clothing size. */
function getSizeRank(size: string): number {
  const [, multiplier, xPrefix = '', letter] = /^(\d?)(X*)([SML])$/.exec(size.toUpperCase()) ?? []
  if (letter === undefined) return Number.NaN
  if (letter === 'M') return 0

  const steps = 1 + (Number(multiplier) || xPrefix.length)
  return letter === 'S' ? -steps : steps
}
