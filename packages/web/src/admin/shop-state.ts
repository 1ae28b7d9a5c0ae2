import type { ClusterStatus } from '@bazaar/client'
import type { CatalogChange, Product, TokenPermission } from '@bazaar/contract'
import { getSystemTimeZone, type ShopTimeZone, toLocalDate } from '@bazaar/contract/days'
import { computed, effect, signal } from '@preact/signals'
import {
  ApiRequestError,
  apiGet,
  catchApiError,
  generateIdempotencyKey,
  requestOnce,
  requestWithRetry,
  startPolling,
  unauthorizedCount,
} from '../shared/api.ts'
import { serverNow, syncServerClock } from '../shared/clock.ts'
import { subscribeToEvents } from '../shared/event-stream.ts'
import { t } from '../shared/i18n.ts'
import {
  accessToken,
  persistedSignal,
  safeSessionStorage,
  saveAccessToken,
  tokenStorageKey,
} from '../shared/storage.ts'

/** The shop's settings and the user's permissions, from `GET /page/shop`. The page loads them before it shows anything. */
interface ShopInfo {
  currency: string
  address: string
  ordersNeedToken: boolean
  /** True if the shop has an online store for customers. Then `/` is the store, and this page is at `/shop`. */
  hasStore: boolean
  isOwner: boolean
  /** The name of the token that this page uses. The owner's token has no name. */
  by?: string
  /** The id of this browser's session, if it signed in with a link */
  session?: string
  may: readonly TokenPermission[]
  hasControl: boolean
  samples: readonly string[]
  now: number
}

export const products = signal<ReadonlyMap<string, Product>>(new Map())

/** True once the page has read the products. Before that, an empty list does not mean that the shop is empty. */
export const areProductsLoaded = signal(false)
const cluster = signal<ClusterStatus | null>(null)
export const shopInfo = signal<ShopInfo | null>(null)
const isConnected = signal(false)

const replica = computed(() => {
  const up = cluster.value?.replicas.filter(each => each.role !== 'down') ?? []
  return up.find(({ role }) => role === 'leader') ?? up[0]
})

/** The time zone as a JSON string, so that an equal zone in a new status object does not cause a re-render. */
const zoneText = computed(() => JSON.stringify(replica.value?.chosenZone ?? replica.value?.zone ?? getSystemTimeZone()))

/** The shop's time zone, which decides when a day begins. Until it has loaded, this is the browser's time zone. */
export const shopTimeZone = computed<ShopTimeZone>(() => JSON.parse(zoneText.value))

/** If the shop's clock once ran ahead, records may be dated in the future. This is the latest such date, in ms since 1970. */
export const latestFutureTimestampMs = computed(() => replica.value?.datedUntil)
export const today = computed(() => toLocalDate(serverNow.value, shopTimeZone.value))

/** The demo products that a new shop starts with. Leaves out any that the owner has renamed by setting a title. */
export const remainingSampleProducts = computed(() =>
  [...products.value.values()].filter(
    ({ name, title }) => title === undefined && shopInfo.value?.samples.includes(name),
  ),
)

/** True if all products are samples, which means that the shop is not in real use yet */
export const hasOnlySampleProducts = computed(
  () => areProductsLoaded.value && remainingSampleProducts.value.length === products.value.size,
)

export const baseUrl = new URL('../../../page/src', location.href).href
const isOwnHost = (url: string): boolean => /^https?:\/\/(localhost|127\.|\[::1\])/.test(url)

/** The shop's address for other devices; null if only this computer reaches the shop */
export const externalUrl = computed(() => [baseUrl, `${shopInfo.value?.address}/`].find(url => !isOwnHost(url)) ?? null)

export const isOwner = computed(() => shopInfo.value?.isOwner === true)
export const userCan = (right: TokenPermission): boolean => shopInfo.value?.may.includes(right) === true

/** True if this page's token is no longer valid. Open panels stay until the user signs in or continues as a visitor. */
export const isSignedOut = signal(false)

/** The minimum time between redraws of the stock. Without it, ten open pages would use half of a two-core machine. */
const drawMs = 600

export function subscribeToShop(): void {
  // If another tab signs in or out, this tab does the same, unless it has a token of its own.
  addEventListener('storage', ({ key, newValue }) => {
    if (key !== tokenStorageKey || safeSessionStorage.getItem(tokenStorageKey) !== null) return
    accessToken.value = newValue
    void loadShopInfo().catch(() => {})
  })
  subscribeToEvents('/events', {
    async onOpen() {
      await Promise.all([readProducts(), loadClusterStatus(), loadShopInfo()])
      isConnected.value = true
    },
    onEvent({ event, data }) {
      if (event === 'cluster') cluster.value = JSON.parse(data)
      if (event === 'product') changed(JSON.parse(data))
    },
    onClose() {
      isConnected.value = false
    },
  })
}

async function readProducts(): Promise<void> {
  const { data } = await apiGet<{ data: Product[] }>('/products')
  products.value = indexByName(data)
  areProductsLoaded.value = true
}

export async function loadClusterStatus(): Promise<void> {
  cluster.value = (await apiGet<{ data: ClusterStatus }>('/cluster')).data
}

/** The code from a one-time sign-in link. `key` is an idempotency key, so that retries start only one session. */
export type PendingInvitation = { code: string; key: string }

/** A sign-in link that waits for the user's confirmation, so that e-mail scanners that open links do not use it up. */
export const pendingInvitation = persistedSignal<PendingInvitation | null>('invitation', null)

/** Reads a token or sign-in code from the URL, and removes it from the URL so that nobody shares it by accident. */
export function consumeUrlCredentials(): void {
  const [, kind, encoded] = /^#(code|token)=(.+)$/.exec(location.hash) ?? []
  if (encoded === undefined) return

  history.replaceState(null, '', location.pathname)
  const text = decodeURIComponent(encoded)
  if (kind === 'code') {
    pendingInvitation.value = { code: text, key: generateIdempotencyKey() }
  } else {
    saveAccessToken(text)
    if (shopInfo.peek() !== null) void signIn(text)
  }
}

export async function acceptInvitation({ code, key: idempotencyKey }: PendingInvitation): Promise<void> {
  const { userAgent } = navigator
  const device = /iPad|Tablet/.test(userAgent) ? 'a tablet' : /Mobi/.test(userAgent) ? 'a phone' : 'a computer'
  const sent = { idempotencyKey, body: { code, device }, authToken: null }
  const enter = () => requestWithRetry<{ data: { token: string } }>('POST', '/sessions', sent)
  const refusal = await catchApiError(async () => saveAccessToken((await enter()).data.token, true))

  // A sign-in link works only once. A user who is already signed in may open it again, so the shop's refusal is then ignored.
  if (refusal && (refusal.reason === 'UNREACHABLE' || accessToken.peek() === null)) {
    throw refusal.status === 401
      ? new ApiRequestError('UNREACHABLE', t('This link was used already, or is too old.'))
      : refusal
  }

  pendingInvitation.value = null
  await loadShopInfo()
}

export async function signIn(given: string): Promise<boolean> {
  const { data } = await requestWithRetry<{ data: ShopInfo }>('GET', '/page/shop', { authToken: given })
  if (data.may.length === 0) return false
  saveAccessToken(given)
  take(data)

  return true
}

export async function signOut(): Promise<void> {
  if (shopInfo.value?.session !== undefined) await requestOnce('DELETE', '/sessions/this')
  saveAccessToken(null)
  await loadShopInfo()
}

export async function loadShopInfo(): Promise<void> {
  const { data } = await apiGet<{ data: ShopInfo }>('/page/shop')
  const isRefused = accessToken.value !== null && data.may.length === 0
  if (isRefused && (shopInfo.value?.may.length ?? 0) > 0) {
    isSignedOut.value = true
  } else {
    if (isRefused) saveAccessToken(null)
    take(data)
  }
}

function take(data: ShopInfo): void {
  syncServerClock(data.now)
  shopInfo.value = data
  if (data.hasStore && location.pathname.endsWith('/')) history.replaceState(history.state, '', `shop${location.hash}`)
  isSignedOut.value = false
}

effect(() => {
  if (unauthorizedCount.value > 0) void loadShopInfo().catch(() => {})
})

const changes: CatalogChange[] = []
let shownAtMs = 0

/** Shows a product change, throttled: changes within `drawMs` of the last redraw are shown together. */
function changed(change: CatalogChange): void {
  if (changes.push(change) > 1) return

  const show = () => {
    shownAtMs = performance.now()
    applyProductChanges(changes.splice(0))
  }

  setTimeout(show, Math.max(0, shownAtMs + drawMs - performance.now()))
}

/** Merges changed products into the page's list. A product without a price is no longer on sale. */
export function applyProductChanges(seen: readonly Partial<CatalogChange>[]): void {
  const next = new Map(products.value)
  for (const { index: _, name, price, quantity, ...more } of seen) {
    if (name === undefined) continue
    if (price === undefined || quantity === undefined) {
      next.delete(name)
    } else {
      next.set(name, { name, price, quantity, onShelf: quantity + getCommittedUnits(next.get(name)), ...more })
      stale.add(name)
    }
  }

  products.value = next
}

export const indexByName = <Named extends { name: string }>(list: readonly Named[]): Map<string, Named> =>
  new Map(list.map(each => [each.name, each]))

export const getProductTitle = (name: string): string => products.value.get(name)?.title ?? name

/** Units that are still on the shelf but already sold or reserved. 0 for visitors, who do not get this data. */
export const getCommittedUnits = (product: Product | undefined): number =>
  product?.onShelf === undefined ? 0 : product.onShelf - product.quantity

/** The names of changed products to fetch again, because change events never include the physical stock count (`onShelf`). */
const stale = new Set<string>()

/** The most product names that the shop accepts in one request */
const askedTogetherMax = 100

/** How often changed products are fetched again: often enough for somebody who is counting stock */
const askedEveryMs = 1000

/** Polls the physical stock count (`onShelf`) of products that changed. Returns a function that stops the polling. */
export const pollOnHandStock = (): (() => void) =>
  startPolling(askedEveryMs, async () => {
    const names = [...stale].slice(0, askedTogetherMax)
    if (names.length === 0) return

    for (const name of names) stale.delete(name)
    const query = names.map(name => `name=${encodeURIComponent(name)}`).join('&')
    const { data } = await apiGet<{ data: Product[] }>(`/products?${query}`)
    products.value = indexByName([...products.value.values(), ...data])
  })

/** The state of the shop in words for its owner. If the shop cannot sell, `stop` says why, and what to do. */
type ShopHealth = { label: string; outage?: { title: string; advice: string } }

export const shopHealth = computed<ShopHealth>(() => {
  const seen = cluster.value
  if (seen === null) return { label: t('Connecting…') }
  if (!isConnected.value) {
    const cure = t('Look whether this computer is online. What you type is kept here, and sent later.')
    return { label: t('Not connected'), outage: { title: t('This page does not reach the shop.'), advice: cure } }
  }

  const up = seen.replicas.filter(replica => replica.role !== 'down')
  const [copies, down] = [seen.replicas.length, seen.replicas.length - up.length]
  const full = up.filter(({ diskFull }) => diskFull).length
  const trouble = up.find(({ trouble }) => trouble !== undefined)?.trouble

  const stopped = (why: string, cure: string): ShopHealth => ({
    label: t('Cannot sell'),
    outage: { title: t('The shop cannot sell: {why}.', { why }), advice: cure },
  })

  if (seen.leader === null && trouble !== undefined) {
    return stopped(trouble, t('Selling goes on by itself after that.'))
  }

  const makeRoom = t('Delete something that you do not need from the shop’s computer. Selling goes on by itself.')
  if (full * 2 >= copies && full > 0) return stopped(t('the disk is full'), makeRoom)

  const off = t('{down} of {copies} copies are off', { down, copies })
  if (seen.leader === null && down * 2 >= copies) return stopped(off, t('Start them again. No order is lost.'))
  if (seen.leader === null) return { label: t('Orders wait for a moment') }
  if (seen.catalogs.every(({ role }) => role === 'down')) {
    return { label: t('Selling. The list of products is starting again') }
  }

  return { label: down > 0 ? t('Selling. {off}', { off }) : t('All is well') }
})

export const isStockLive = computed(
  () => isConnected.value && cluster.value?.catalogs.some(({ role }) => role !== 'down') === true,
)
