import type { ClassState, Product } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { ask, newKey, refusalOf } from '../api.ts'
import { followEvents } from '../event-stream.ts'
import { ofBrowser, setIn, token } from '../storage.ts'

export const lesson = signal<ClassState | null>(null)
export const goods = signal<ReadonlyMap<string, Product>>(new Map())
export const shownTitle = (name: string): string => goods.value.get(name)?.title ?? name
export const isInSight = signal(false)

/**
 * Follows the classroom demo's events for as long as the page is open.
 * Calls `onDoubt` after each killed or paused process and each reconnect, so the caller can check for lost orders.
 */
export function followLesson(onDoubt: () => void = () => {}): void {
  followEvents('/events?after=0', {
    async onOpen() {
      isInSight.value = true
      onDoubt()
    },
    onEvent({ event, data }) {
      if (event === 'product') {
        const product: Product = JSON.parse(data)
        // A product without a price is off sale.
        setIn(goods, product.name, product.price === undefined ? null : product)
      }

      if (event !== 'class') return

      const before = lesson.value
      lesson.value = JSON.parse(data) as ClassState
      if (lesson.value.faults[0]?.id === before?.faults[0]?.id) return

      onDoubt()
      // Makes the phone vibrate, if it can, so that the whole class notices that a process was killed or paused.
      if (before !== null && 'vibrate' in navigator) navigator.vibrate(300)
    },
    onClose() {
      isInSight.value = false
    },
  })
}

/** The letter by which the class calls a replica: `order-1` is A. */
export const letterOf = (name: string): string => 'ABCDEFGHI'[Number(name.split('-')[1]) - 1] ?? name

/** Which replica was killed or paused last, as a sentence without a full stop: "A was killed". Null if there was none. */
export function faultIn(state: ClassState | null): string | null {
  const fault = state?.faults[0]
  return fault === undefined ? null : `${letterOf(fault.name)} was ${fault.how}`
}

/** An order that the shop has confirmed. `receipt` is the shop's signature, which proves that the order is real. */
type Purchase = { number: number; name: string; key: string; receipt: string; isLost?: boolean }

/** What this phone remembers, even if the page is loaded again. */
interface Memory {
  customer: number
  pass: string
  /** The orders that the shop has confirmed, the newest first. */
  orders: readonly Purchase[]
  /** The order that the shop has not answered yet. The phone sends it again, with the same key, until the shop answers. */
  pending: { name: string; key: string } | null
}

const storageKey = 'bazaar-phone'
const askedTogether = 500

const nobody: Memory = { customer: 0, pass: '', orders: [], pending: null }
const remembered = (): Memory => JSON.parse(ofBrowser.getItem(storageKey) ?? 'null') ?? nobody
export const memory = signal<Memory>(remembered())
export const noSale = signal<{ name: string; isSoldOut: boolean } | null>(null)

/** The latest check for lost orders. `fault` tells the last replica outage before the check, such as “A was killed”. */
export const lastCheck = signal<{ newest: number; atMs: number; fault: string | null } | null>(null)
export const isChecking = signal(false)

/** Updates the pupil's state in localStorage. Rereads the state first, because another tab may have bought something. */
function remember(change: (known: Memory) => Partial<Memory>): void {
  const known = remembered()
  memory.value = { ...known, ...change(known) }
  ofBrowser.setItem(storageKey, JSON.stringify(memory.value))
}

addEventListener('storage', ({ key }) => {
  if (key === storageKey) memory.value = remembered()
})

/** Joins the classroom demo and gets this phone's customer number. Forgets any orders from an earlier class. */
export async function join(): Promise<void> {
  token.value = memory.value.pass
  const { customer, pass, isNew } = await patiently<Memory & { isNew: boolean }>('/class/customers', {})
  remember(known => ({ ...(isNew ? nobody : known), customer, pass }))
  token.value = pass

  const { pending } = memory.value
  if (pending !== null) void buyOne(pending.name, pending.key)
}

export async function buyOne(name: string, key = newKey()): Promise<void> {
  noSale.value = null
  remember(() => ({ pending: { name, key } }))
  const answered = ({ pending }: Memory) => ({ pending: pending?.key === key ? null : pending })
  const refusal = await refusalOf(async () => {
    const order = await patiently<Purchase>('/class/orders', { name }, key)
    remember(known => ({ ...answered(known), orders: [order, ...known.orders] }))
  })
  if (refusal === null) return

  remember(answered)
  noSale.value = { name, isSoldOut: refusal.reason === 'OUT_OF_STOCK' }
}

let isInDoubt = false

/** Checks that the shop still has every order that the student placed from this browser. */
export async function askAgain(): Promise<void> {
  isInDoubt = true
  if (isChecking.value) return

  isChecking.value = true
  while (isInDoubt) {
    isInDoubt = false
    const fault = faultIn(lesson.value)
    const { orders } = memory.value
    const lost = new Set<number>()

    for (let at = 0; at < orders.length; at += askedTogether) {
      const asked = orders.slice(at, at + askedTogether).map(({ number, key, receipt }) => ({ number, key, receipt }))
      const answer = await patiently<{ lost: number[] }>('/class/checks', { orders: asked })
      for (const number of answer.lost) lost.add(number)
    }

    const mark = (order: Purchase) => (lost.has(order.number) ? { ...order, isLost: true } : order)
    remember(known => ({ orders: known.orders.map(mark) }))
    lastCheck.value = { newest: orders[0]?.number ?? 0, atMs: Date.now(), fault }
  }

  isChecking.value = false
}

/** Repeats a request until the shop accepts or refuses it. Throws a ShopRefusal if the shop refuses it. */
async function patiently<T>(path: string, body: unknown, key = newKey()): Promise<T> {
  return (await ask<{ data: T }>('POST', path, { body, key, patienceMs: Infinity })).data
}
