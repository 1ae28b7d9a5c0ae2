import type { OrderDetails } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { catchApiError, forEachConcurrently, generateIdempotencyKey } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { formatTimeOfDay } from '../format.ts'
import { cachedOrders, cacheOrders, loadOrder, ordersToShip } from '../orders/order-cache.ts'
import { getUnreturnedLines, parsePackerName } from '../orders/order-helpers.ts'
import { sendOrderUpdate, updateOrderIfUnchanged } from '../orders/order-updates.ts'
import { shopInfo } from '../shop-state.ts'

/** If an employee's browser has not renewed its claim on an order for this long, other employees may pack the order. */
const silentMs = 10 * 60_000

/** The minimum time between renewals of a claim (“I am still packing this order”). Each renewal costs a log entry. */
const renewEveryMs = 3 * 60_000

export const toggleInSet = <Thing>(things: ReadonlySet<Thing>, thing: Thing, isOn: boolean): ReadonlySet<Thing> =>
  isOn ? new Set([...things, thing]) : new Set([...things].filter(each => each !== thing))

export const selectedOrderNumbers = persistedSignal<ReadonlySet<number>>('chosen', new Set())

/** Numbers of the orders that the user has just marked as packed, so that he can undo it */
export const recentlyShipped = signal<readonly number[]>([])

/**
 * The orders that this user has marked as packed. They leave the packing list at once.
 * Orders that others have packed stay until the list is reopened, so that rows do not move unexpectedly.
 */
export const locallyShippedOrders = new Set<number>()

/** Numbers of the orders that could not be marked as packed, mostly because somebody else had changed them */
export const conflictingOrderNumbers = signal<readonly number[]>([])

/** Marks orders as packed or, if `isPacked` is false, as not packed. Leaves out orders that somebody else has changed. */
export async function setOrdersShipped(numbers: readonly number[], isPacked: boolean): Promise<void> {
  // The page is updated once, at the end. Redrawing for each of 500 orders would take half a minute.
  const done: OrderDetails[] = []
  const others: number[] = []
  await forEachConcurrently(numbers, async number => {
    const order = cachedOrders.peek().get(number)
    if (order === undefined) return

    const refusal = await catchApiError(async () => done.push(await sendOrderUpdate(order, { packed: isPacked })))
    if (refusal === null) return locallyShippedOrders.add(number)

    others.push(number)
    return catchApiError(() => loadOrder(number))
  })

  cacheOrders(done)
  const marked = done.map(({ number }) => number)
  recentlyShipped.value = isPacked ? marked : []
  conflictingOrderNumbers.value = others
  selectedOrderNumbers.value = new Set(isPacked ? [] : marked)
}

/** The number of the order being packed in this browser. It stays set even if the order is cancelled during packing. */
export const activeOrderNumber = persistedSignal<number | null>('begun', null, safeLocalStorage)

/** The units that the packer has ticked, such as `214/0 Kite` for the first Kite of order 214 */
export const checkedUnits = persistedSignal<ReadonlySet<string>>('ticks', new Set(), safeLocalStorage)

/** The orders that this packer has postponed. They are offered last. */
const later = persistedSignal<readonly number[]>('later', [])

/** The name of the packer who started the current order earlier and left it unfinished, if any */
export const previousPacker = signal<string | undefined>(undefined)

/** A random id for this browser. It tells apart two packers who are signed in under the same name. */
const browser = persistedSignal('browser', '', safeLocalStorage)
browser.value ||= generateIdempotencyKey().slice(-4)
const ownName = (): string => `${shopInfo.value?.by ?? 'owner'} ${browser.value}`
const isOurs = ({ data }: OrderDetails): boolean => data?.packer?.startsWith(`${ownName()} `) === true
const ageOf = ({ updatedAt }: OrderDetails): number => serverNow.value - Date.parse(updatedAt ?? '')

/** The name of another packer who is working on this order, if any */
export const getOtherPacker = (order: OrderDetails): string | undefined =>
  isOurs(order) || ageOf(order) > silentMs ? undefined : parsePackerName(order.data)

/** Marks the order as being packed here, or returns false if another packer was faster. */
async function claim(order: OrderDetails): Promise<boolean> {
  if (isOurs(order) && ageOf(order) < renewEveryMs) return true

  const packer = `${ownName()} ${formatTimeOfDay(serverNow.value)}`
  const refusal = await catchApiError(() => updateOrderIfUnchanged(order, { data: { packer } }))
  if (refusal === null) return true
  if (refusal.reason !== 'CHANGED' && refusal.reason !== 'WRONG_STATE') throw refusal

  await loadOrder(order.number)
  return false
}

/** Products that a packer did not find, until somebody says that they are there again */
export const missingProducts = computed(() => new Set(ordersToShip.value.flatMap(missingIn)))
const missingIn = ({ data }: OrderDetails): string[] => data?.missing?.split('\n') ?? []
export const getMissingProducts = (order: OrderDetails): string[] =>
  getUnreturnedLines(order).flatMap(({ name }) => (missingProducts.value.has(name) ? [name] : []))

/** The orders that this packer can take: those already started in this browser come first, postponed ones last. */
export const packableOrders = computed(() => {
  const placeOf = (order: OrderDetails) => later.value.indexOf(order.number) + 1 || (isOurs(order) ? -1 : 0)
  return ordersToShip.value
    .filter(order => getOtherPacker(order) === undefined && getMissingProducts(order).length === 0)
    .sort((one, other) => placeOf(one) - placeOf(other) || one.number - other.number)
})

let isTaking = false

/** Starts packing the next available order, once the shop confirms that no other packer has claimed it. */
export async function claimNextOrder(): Promise<void> {
  if (isTaking) return

  isTaking = true
  try {
    for (
      let [order] = packableOrders.peek();
      order !== undefined && activeOrderNumber.peek() === null;
      [order] = packableOrders.peek()
    ) {
      const [name, isNew] = [parsePackerName(order.data), !isOurs(order)]
      if (!(await claim(order))) continue
      previousPacker.value = isNew ? name : undefined
      activeOrderNumber.value = order.number
    }
  } finally {
    isTaking = false
  }
}

/** Sends a heartbeat, which tells other packers that this order is still being packed. */
export async function renewOrderClaim(order: OrderDetails): Promise<void> {
  if (getOtherPacker(order) === undefined) await claim(order)
}

export function advanceToNextOrder(): void {
  activeOrderNumber.value = null
  // Keeps the ticked checkboxes of the orders that were just packed, because Undo shows them again.
  const kept = new Set([...ordersToShip.peek().map(({ number }) => number), ...recentlyShipped.peek()])
  checkedUnits.value = new Set([...checkedUnits.peek()].filter(tick => kept.has(Number.parseInt(tick, 10))))
}

/** Stops packing an order, so that other packers can take it. */
export async function releaseOrderClaim(order: OrderDetails): Promise<void> {
  advanceToNextOrder()
  if (isOurs(order)) await updateOrderIfUnchanged(order, { data: { packer: null } })
}

export function postponeOrder(order: OrderDetails): Promise<void> {
  later.value = [...later.peek().filter(number => number !== order.number), order.number]
  return releaseOrderClaim(order)
}

/** Tells all packers that this product is not on the shelf. */
export async function reportMissingProduct(order: OrderDetails, name: string): Promise<void> {
  const names = [...new Set([...missingIn(order), name])]
  await updateOrderIfUnchanged(order, { data: { packer: null, missing: names.join('\n') } })
  advanceToNextOrder()
}

export async function markProductFound(name: string): Promise<void> {
  const lacking = ordersToShip.peek().filter(order => missingIn(order).includes(name))
  await forEachConcurrently(lacking, order => {
    const left = missingIn(order).filter(other => other !== name)
    return updateOrderIfUnchanged(order, { data: { missing: left.join('\n') || null } })
  })
}
