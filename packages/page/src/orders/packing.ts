import type { OrderDetails } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { newKey, refusalOf, together } from '../api.ts'
import { now } from '../clock.ts'
import { facts } from '../live.ts'
import { keptSignal, ofBrowser } from '../storage.ts'
import { clockOf } from '../words.ts'
import { changeSeen, sendChange } from './change.ts'
import { keptOf, packerIn } from './order.ts'
import { orders, readOrder, takeIn, toPack } from './orders.ts'

/** If an employee's browser has not renewed its claim on an order for this long, other employees may pack the order. */
const silentMs = 10 * 60_000

/** The minimum time between renewals of a claim (“I am still packing this order”). Each renewal costs a log entry. */
const renewEveryMs = 3 * 60_000

export const ticked = <Thing>(things: ReadonlySet<Thing>, thing: Thing, isOn: boolean): ReadonlySet<Thing> =>
  isOn ? new Set([...things, thing]) : new Set([...things].filter(each => each !== thing))

export const chosen = keptSignal<ReadonlySet<number>>('chosen', new Set())

/** Numbers of the orders that the user has just marked as packed, so that he can undo it */
export const packed = signal<readonly number[]>([])

/**
 * The orders that this user has marked as packed. They leave the packing list at once.
 * Orders that others have packed stay until the list is reopened, so that rows do not move unexpectedly.
 */
export const markedHere = new Set<number>()

/** Numbers of the orders that could not be marked as packed, mostly because somebody else had changed them */
export const changed = signal<readonly number[]>([])

/** Marks orders as packed or, if `isPacked` is false, as not packed. Leaves out orders that somebody else has changed. */
export async function mark(numbers: readonly number[], isPacked: boolean): Promise<void> {
  // The page is updated once, at the end. Redrawing for each of 500 orders would take half a minute.
  const done: OrderDetails[] = []
  const others: number[] = []
  await together(numbers, async number => {
    const order = orders.peek().get(number)
    if (order === undefined) return

    const refusal = await refusalOf(async () => done.push(await sendChange(order, { packed: isPacked })))
    if (refusal === null) return markedHere.add(number)

    others.push(number)
    return refusalOf(() => readOrder(number))
  })

  takeIn(done)
  const marked = done.map(({ number }) => number)
  packed.value = isPacked ? marked : []
  changed.value = others
  chosen.value = new Set(isPacked ? [] : marked)
}

/** The number of the order being packed in this browser. It stays set even if the order is cancelled during packing. */
export const begun = keptSignal<number | null>('begun', null, ofBrowser)

/** The units that the packer has ticked, such as `214/0 Kite` for the first Kite of order 214 */
export const done = keptSignal<ReadonlySet<string>>('ticks', new Set(), ofBrowser)

/** The orders that this packer has postponed. They are offered last. */
const later = keptSignal<readonly number[]>('later', [])

/** The name of the packer who started the current order earlier and left it unfinished, if any */
export const before = signal<string | undefined>(undefined)

/** A random id for this browser. It tells apart two packers who are signed in under the same name. */
const browser = keptSignal('browser', '', ofBrowser)
browser.value ||= newKey().slice(-4)
const ownName = (): string => `${facts.value?.by ?? 'owner'} ${browser.value}`
const isOurs = ({ data }: OrderDetails): boolean => data?.packer?.startsWith(`${ownName()} `) === true
const ageOf = ({ updatedAt }: OrderDetails): number => now.value - Date.parse(updatedAt ?? '')

/** The name of another packer who is working on this order, if any */
export const packerOf = (order: OrderDetails): string | undefined =>
  isOurs(order) || ageOf(order) > silentMs ? undefined : packerIn(order.data)

/** Marks the order as being packed here, or returns false if another packer was faster. */
async function claim(order: OrderDetails): Promise<boolean> {
  if (isOurs(order) && ageOf(order) < renewEveryMs) return true

  const packer = `${ownName()} ${clockOf(now.value)}`
  const refusal = await refusalOf(() => changeSeen(order, { data: { packer } }))
  if (refusal === null) return true
  if (refusal.reason !== 'CHANGED' && refusal.reason !== 'WRONG_STATE') throw refusal

  await readOrder(order.number)
  return false
}

/** Products that a packer did not find, until somebody says that they are there again */
export const missing = computed(() => new Set(toPack.value.flatMap(missingIn)))
const missingIn = ({ data }: OrderDetails): string[] => data?.missing?.split('\n') ?? []
export const lacks = (order: OrderDetails): string[] =>
  keptOf(order).flatMap(({ name }) => (missing.value.has(name) ? [name] : []))

/** The orders that this packer can take: those already started in this browser come first, postponed ones last. */
export const free = computed(() => {
  const placeOf = (order: OrderDetails) => later.value.indexOf(order.number) + 1 || (isOurs(order) ? -1 : 0)
  return toPack.value
    .filter(order => packerOf(order) === undefined && lacks(order).length === 0)
    .sort((one, other) => placeOf(one) - placeOf(other) || one.number - other.number)
})

let isTaking = false

/** Starts packing the next available order, once the shop confirms that no other packer has claimed it. */
export async function takeNext(): Promise<void> {
  if (isTaking) return

  isTaking = true
  try {
    for (let [order] = free.peek(); order !== undefined && begun.peek() === null; [order] = free.peek()) {
      const [name, isNew] = [packerIn(order.data), !isOurs(order)]
      if (!(await claim(order))) continue
      before.value = isNew ? name : undefined
      begun.value = order.number
    }
  } finally {
    isTaking = false
  }
}

/** Sends a heartbeat, which tells other packers that this order is still being packed. */
export async function giveSign(order: OrderDetails): Promise<void> {
  if (packerOf(order) === undefined) await claim(order)
}

export function toNextOrder(): void {
  begun.value = null
  // Keeps the ticked checkboxes of the orders that were just packed, because Undo shows them again.
  const kept = new Set([...toPack.peek().map(({ number }) => number), ...packed.peek()])
  done.value = new Set([...done.peek()].filter(tick => kept.has(Number.parseInt(tick, 10))))
}

/** Stops packing an order, so that other packers can take it. */
export async function leave(order: OrderDetails): Promise<void> {
  toNextOrder()
  if (isOurs(order)) await changeSeen(order, { data: { packer: null } })
}

export function putOff(order: OrderDetails): Promise<void> {
  later.value = [...later.peek().filter(number => number !== order.number), order.number]
  return leave(order)
}

/** Tells all packers that this product is not on the shelf. */
export async function miss(order: OrderDetails, name: string): Promise<void> {
  const names = [...new Set([...missingIn(order), name])]
  await changeSeen(order, { data: { packer: null, missing: names.join('\n') } })
  toNextOrder()
}

export async function findAgain(name: string): Promise<void> {
  const lacking = toPack.peek().filter(order => missingIn(order).includes(name))
  await together(lacking, order => {
    const left = missingIn(order).filter(other => other !== name)
    return changeSeen(order, { data: { missing: left.join('\n') || null } })
  })
}
