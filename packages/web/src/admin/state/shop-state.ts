import type { CatalogChange, Cluster, Product, ShopInfo, TokenPermission } from '@bazaar/contract'
import { maxNamesPerRequest } from '@bazaar/contract/api/limits'
import { getSystemTimeZone, type ShopTimeZone, toLocalDate } from '@bazaar/contract/util/days'
import { decodeOrKeep } from '@bazaar/contract/util/text'
import { computed, effect, signal } from '@preact/signals'
import {
  ApiRequestError,
  apiGet,
  catchApiError,
  generateIdempotencyKey,
  isRetryableApiError,
  requestOnce,
  requestWithRetry,
  startPolling,
  unauthorizedCount,
} from '../../shared/api.ts'
import { serverNow, syncServerClock } from '../../shared/clock.ts'
import { subscribeToEvents } from '../../shared/event-stream.ts'
import { t } from '../../shared/i18n.ts'
import {
  accessToken,
  persistedSignal,
  safeSessionStorage,
  saveAccessToken,
  tokenStorageKey,
} from '../../shared/storage.ts'

export const products = signal<ReadonlyMap<string, Product>>(new Map())

/** Until the products have loaded, an empty list doesn't mean that the shop is empty. */
export const areProductsLoaded = signal(false)
export const clusterStatus = signal<Cluster | null>(null)
export const shopInfo = signal<ShopInfo | null>(null)
export const isConnected = signal(false)

/** The replica whose status is the most current: the leader, or else any replica that is up. */
const preferredReplica = computed(() => {
  const liveReplicas = clusterStatus.value?.replicas.filter(replica => replica.role !== 'down') ?? []
  return liveReplicas.find(({ role }) => role === 'leader') ?? liveReplicas[0]
})

/** The time zone as JSON, so an equal zone in a new status object doesn't cause a re-render. */
const timeZoneJson = signal(JSON.stringify(getSystemTimeZone()))

// While every replica is down, the last known zone stays, or a launch time would be saved in the browser's.
effect(() => {
  const zone = preferredReplica.value?.chosenZone ?? preferredReplica.value?.zone
  if (zone !== undefined) timeZoneJson.value = JSON.stringify(zone)
})

/** The shop's time zone, which decides when a day begins. Until it has loaded, this is the browser's time zone. */
export const shopTimeZone = computed<ShopTimeZone>(() => JSON.parse(timeZoneJson.value))

/** If the shop's clock once ran ahead, records may be dated in the future. This is the latest such timestamp. */
export const latestFutureTimestampMs = computed(() => preferredReplica.value?.datedUntil)
export const today = computed(() => toLocalDate(serverNow.value, shopTimeZone.value))

/** The sample products that a new shop starts with, except for any that the owner has given a title. */
export const remainingSampleProducts = computed(() =>
  [...products.value.values()].filter(
    ({ name, title }) => title === undefined && shopInfo.value?.samples.includes(name),
  ),
)

/** True if every product is a sample, which means that the shop isn't in real use yet. */
export const hasOnlySampleProducts = computed(
  () => areProductsLoaded.value && remainingSampleProducts.value.length === products.value.size,
)

export const baseUrl = new URL('.', location.href).href
const isLoopbackUrl = (url: string): boolean => /^https?:\/\/(localhost|127\.|\[::1\])/.test(url)

/** The URL at which other devices can reach the shop, or null if it's only reachable from this computer. */
export const externalUrl = computed(() => {
  const { publicUrl, address } = shopInfo.value ?? {}
  const urls = publicUrl === undefined ? [baseUrl, `${address}/`] : [`${publicUrl}/`, baseUrl]
  return urls.find(url => !isLoopbackUrl(url)) ?? null
})

export const isOwner = computed(() => shopInfo.value?.isOwner === true)
export const userCan = (permission: TokenPermission): boolean => shopInfo.value?.may.includes(permission) === true

export const isSignedIn = computed(() => (shopInfo.value?.may.length ?? 0) > 0)
export const canPlaceOrders = computed(() => userCan('orders') || shopInfo.value?.ordersNeedToken === false)

/** True while the shop is only a demonstration: it sells the sample products, and has no online store. */
export const isSampleShop = computed(
  () => hasOnlySampleProducts.value && products.value.size > 0 && shopInfo.value?.hasStore === false,
)

/** True if this tab's token is no longer valid. Open panels stay until the user signs in or continues as a guest. */
export const isSignedOut = signal(false)

/** The minimum time between stock re-renders. Without it, ten open tabs would use half of a two-core machine. */
const minRenderIntervalMs = 600

export function subscribeToShop(): void {
  // If another tab signs in or out, this tab does the same, unless it has a token of its own.
  addEventListener('storage', ({ key, newValue }) => {
    if (key !== tokenStorageKey || safeSessionStorage.getItem(tokenStorageKey) !== null) return
    accessToken.value = newValue
    void loadShopInfo().catch(() => {})
  })

  subscribeToEvents('/events', {
    async onOpen() {
      await Promise.all([loadProducts(), loadClusterStatus(), loadShopInfo()])
      isConnected.value = true
    },
    onEvent({ event, data }) {
      if (event === 'cluster') clusterStatus.value = JSON.parse(data)
      if (event === 'product') queueProductChange(JSON.parse(data))
    },
    onClose() {
      isConnected.value = false
    },
  })
}

async function loadProducts(): Promise<void> {
  const { data } = await apiGet('/products')
  products.value = indexByName(data)
  areProductsLoaded.value = true
}

export async function loadClusterStatus(): Promise<void> {
  clusterStatus.value = (await apiGet('/cluster')).data
}

/** The code from a one-time sign-in link. `key` is an idempotency key, so that retries start only one session. */
export type PendingInvitation = { code: string; key: string }

/** A sign-in link that awaits the user's confirmation, so email scanners that open links don't use it up. */
export const pendingInvitation = persistedSignal<PendingInvitation | null>('invitation', null)

/** Takes a token or sign-in code from the URL, and removes it there so nobody shares it by accident. */
export function consumeUrlCredentials(): void {
  const [, kind, encoded] = /^#(code|token)=(.+)$/.exec(location.hash) ?? []
  if (encoded === undefined) return

  history.replaceState(null, '', location.pathname)
  const credential = decodeOrKeep(encoded)
  if (kind === 'code') {
    pendingInvitation.value = { code: credential, key: generateIdempotencyKey() }
  } else {
    saveAccessToken(credential)
    if (shopInfo.peek() !== null) void signIn(credential)
  }
}

/** Guesses the type of this device, which the owner sees in the list of sessions. */
function detectDeviceType(): string {
  if (/iPad|Tablet/.test(navigator.userAgent)) return 'a tablet'
  return /Mobi/.test(navigator.userAgent) ? 'a phone' : 'a computer'
}

export async function acceptInvitation({ code, key: idempotencyKey }: PendingInvitation): Promise<void> {
  const options = { idempotencyKey, body: { code, device: detectDeviceType() }, authToken: null }
  const error = await catchApiError(async () => {
    const { data } = await requestWithRetry('POST', '/sessions', options)
    saveAccessToken(data.token, true)
  })

  // A sign-in link works only once. If a user who is already signed in opens it again, ignore the rejection.
  if (error && (isRetryableApiError(error) || accessToken.peek() === null)) {
    throw error.status === 401
      ? new ApiRequestError(
          'UNREACHABLE',
          t(
            'This link has expired or was already used. Ask the owner for a new one. If you’re the owner, run “bazaar login” on the server (on AWS, “bazaar deploy login”).',
          ),
        )
      : error
  }

  pendingInvitation.value = null
  await loadShopInfo()
}

export async function signIn(token: string): Promise<boolean> {
  const { data } = await requestWithRetry('GET', '/page/shop', { authToken: token })
  if (data.may.length === 0) return false

  saveAccessToken(token)
  applyShopInfo(data)

  return true
}

/** Returns false if the session may still work, although this browser has forgotten it. */
export async function signOut(): Promise<boolean> {
  const result = shopInfo.value?.session === undefined ? null : await requestOnce('DELETE', '/sessions/this')
  saveAccessToken(null)
  await loadShopInfo()

  return !(result instanceof ApiRequestError && isRetryableApiError(result))
}

export async function loadShopInfo(): Promise<void> {
  const token = accessToken.peek()
  const { data } = await apiGet('/page/shop')

  // If the user has signed in or out in the meantime, the response describes someone else.
  if (token !== accessToken.peek()) return loadShopInfo()

  const isTokenRejected = accessToken.value !== null && data.may.length === 0
  if (isTokenRejected && isSignedIn.value) {
    isSignedOut.value = true
    return
  }

  if (isTokenRejected) saveAccessToken(null)
  applyShopInfo(data)
}

function applyShopInfo(info: ShopInfo): void {
  syncServerClock(info.now)
  shopInfo.value = info
  if (info.hasStore && location.pathname.endsWith('/')) history.replaceState(history.state, '', `shop${location.hash}`)
  isSignedOut.value = false
}

effect(() => {
  if (unauthorizedCount.value > 0) void loadShopInfo().catch(() => {})
})

const queuedChanges: CatalogChange[] = []
let lastRenderAtMs = 0

/** Applies a product change, throttled: changes within `minRenderIntervalMs` of the last render are batched. */
function queueProductChange(change: CatalogChange): void {
  const isFlushScheduled = queuedChanges.length > 0
  queuedChanges.push(change)
  if (isFlushScheduled) return

  const flush = () => {
    lastRenderAtMs = performance.now()
    applyProductChanges(queuedChanges.splice(0))
  }

  setTimeout(flush, Math.max(0, lastRenderAtMs + minRenderIntervalMs - performance.now()))
}

/** Merges changed products into `products`. A product without a price is inactive and is removed. */
export function applyProductChanges(productChanges: readonly Partial<CatalogChange>[]): void {
  const updated = new Map(products.value)
  for (const { index: _, name, price, quantity, ...otherFields } of productChanges) {
    if (name === undefined) continue
    if (price === undefined || quantity === undefined) {
      updated.delete(name)
    } else {
      updated.set(name, {
        name,
        price,
        quantity,
        onShelf: quantity + getCommittedUnits(updated.get(name)),
        ...otherFields,
      })
      staleProductNames.add(name)
    }
  }

  products.value = updated
}

export const indexByName = <Item extends { name: string }>(list: readonly Item[]): Map<string, Item> =>
  new Map(list.map(item => [item.name, item]))

export const getProductTitle = (name: string): string => products.value.get(name)?.title ?? name

/** Returns the units that are on hand but already sold or reserved. Guests don't get this data, so they see 0. */
export const getCommittedUnits = (product: Product | undefined): number =>
  product?.onShelf === undefined ? 0 : product.onShelf - product.quantity

/** The changed products that must be refetched, because change events don't include the stock on hand. */
const staleProductNames = new Set<string>()

/** Short enough that the numbers stay current for someone who is counting stock. */
const stockPollIntervalMs = 1000

/** Polls the stock on hand (`onShelf`) of products that have changed. Returns a function that stops the polling. */
export const pollOnHandStock = (): (() => void) =>
  startPolling(stockPollIntervalMs, async () => {
    const names = [...staleProductNames].slice(0, maxNamesPerRequest)
    if (names.length === 0) return

    for (const name of names) staleProductNames.delete(name)
    const query = names.map(name => `name=${encodeURIComponent(name)}`).join('&')
    const { data } = await apiGet(`/products?${query}`)
    products.value = indexByName([...products.value.values(), ...data])
  })

export const isStockLive = computed(
  () => isConnected.value && clusterStatus.value?.catalogs.some(({ role }) => role !== 'down') === true,
)
