import type { ClassroomState, Product } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { catchApiError, generateIdempotencyKey, requestWithRetry } from '../shared/api.ts'
import { subscribeToEvents } from '../shared/event-stream.ts'
import { accessToken, safeLocalStorage, setMapEntry } from '../shared/storage.ts'

export const classroomState = signal<ClassroomState | null>(null)
export const classroomProducts = signal<ReadonlyMap<string, Product>>(new Map())
export const getDisplayTitle = (name: string): string => classroomProducts.value.get(name)?.title ?? name
export const isClassroomConnected = signal(false)

/**
 * Follows the classroom demo's events for as long as the page is open.
 * Calls `onDoubt` after each killed or paused process and each reconnect, so the caller can check for lost orders.
 */
export function subscribeToClassroom(onDoubt: () => void = () => {}): void {
  subscribeToEvents('/events?after=0', {
    async onOpen() {
      isClassroomConnected.value = true
      onDoubt()
    },
    onEvent({ event, data }) {
      if (event === 'product') {
        const product: Product = JSON.parse(data)
        // A product without a price is off sale.
        setMapEntry(classroomProducts, product.name, product.price === undefined ? null : product)
      }

      if (event !== 'class') return

      const before = classroomState.value
      classroomState.value = JSON.parse(data) as ClassroomState
      if (classroomState.value.faults[0]?.id === before?.faults[0]?.id) return

      onDoubt()
      // Makes the phone vibrate, if it can, so that the whole class notices that a process was killed or paused.
      if (before !== null && 'vibrate' in navigator) navigator.vibrate(300)
    },
    onClose() {
      isClassroomConnected.value = false
    },
  })
}

/** The letter by which the class calls a replica: `order-1` is A. */
export const getReplicaLetter = (name: string): string => 'ABCDEFGHI'[Number(name.split('-')[1]) - 1] ?? name

/** Which replica was killed or paused last, as a sentence without a full stop: "A was killed". Null if there was none. */
export function describeLastFault(state: ClassroomState | null): string | null {
  const fault = state?.faults[0]
  return fault === undefined ? null : `${getReplicaLetter(fault.name)} was ${fault.how}`
}

/** An order that the shop has confirmed. `receipt` is the shop's signature, which proves that the order is real. */
type Purchase = { number: number; name: string; key: string; receipt: string; isLost?: boolean }

/** What this phone remembers, even if the page is loaded again. */
interface StudentState {
  customer: number
  pass: string
  /** The orders that the shop has confirmed, the newest first. */
  orders: readonly Purchase[]
  /** The order that the shop has not answered yet. The phone sends it again, with the same key, until the shop answers. */
  pending: { name: string; key: string } | null
}

const storageKey = 'bazaar-phone'
const askedTogether = 500

const nobody: StudentState = { customer: 0, pass: '', orders: [], pending: null }
const remembered = (): StudentState => JSON.parse(safeLocalStorage.getItem(storageKey) ?? 'null') ?? nobody
export const studentState = signal<StudentState>(remembered())
export const rejectedPurchase = signal<{ name: string; isSoldOut: boolean } | null>(null)

/** The latest check for lost orders. `fault` tells the last replica outage before the check, such as “A was killed”. */
export const lastVerification = signal<{ newest: number; atMs: number; fault: string | null } | null>(null)
export const isVerifyingOrders = signal(false)

/** Updates the pupil's state in localStorage. Rereads the state first, because another tab may have bought something. */
function remember(change: (known: StudentState) => Partial<StudentState>): void {
  const known = remembered()
  studentState.value = { ...known, ...change(known) }
  safeLocalStorage.setItem(storageKey, JSON.stringify(studentState.value))
}

addEventListener('storage', ({ key }) => {
  if (key === storageKey) studentState.value = remembered()
})

/** Joins the classroom demo and gets this phone's customer number. Forgets any orders from an earlier class. */
export async function joinClassroom(): Promise<void> {
  accessToken.value = studentState.value.pass
  const { customer, pass, isNew } = await patiently<StudentState & { isNew: boolean }>('/class/customers', {})
  remember(known => ({ ...(isNew ? nobody : known), customer, pass }))
  accessToken.value = pass

  const { pending } = studentState.value
  if (pending !== null) void buyOne(pending.name, pending.key)
}

export async function buyOne(name: string, key = generateIdempotencyKey()): Promise<void> {
  rejectedPurchase.value = null
  remember(() => ({ pending: { name, key } }))
  const answered = ({ pending }: StudentState) => ({ pending: pending?.key === key ? null : pending })
  const refusal = await catchApiError(async () => {
    const order = await patiently<Purchase>('/class/orders', { name }, key)
    remember(known => ({ ...answered(known), orders: [order, ...known.orders] }))
  })
  if (refusal === null) return

  remember(answered)
  rejectedPurchase.value = { name, isSoldOut: refusal.reason === 'OUT_OF_STOCK' }
}

let isInDoubt = false

/** Checks that the shop still has every order that the student placed from this browser. */
export async function verifyStudentOrders(): Promise<void> {
  isInDoubt = true
  if (isVerifyingOrders.value) return

  isVerifyingOrders.value = true
  while (isInDoubt) {
    isInDoubt = false
    const fault = describeLastFault(classroomState.value)
    const { orders } = studentState.value
    const lost = new Set<number>()

    for (let at = 0; at < orders.length; at += askedTogether) {
      const asked = orders.slice(at, at + askedTogether).map(({ number, key, receipt }) => ({ number, key, receipt }))
      const answer = await patiently<{ lost: number[] }>('/class/checks', { orders: asked })
      for (const number of answer.lost) lost.add(number)
    }

    const mark = (order: Purchase) => (lost.has(order.number) ? { ...order, isLost: true } : order)
    remember(known => ({ orders: known.orders.map(mark) }))
    lastVerification.value = { newest: orders[0]?.number ?? 0, atMs: Date.now(), fault }
  }

  isVerifyingOrders.value = false
}

/** Repeats a request until the shop accepts or refuses it. Throws a ApiRequestError if the shop refuses it. */
async function patiently<T>(path: string, body: unknown, key = generateIdempotencyKey()): Promise<T> {
  return (await requestWithRetry<{ data: T }>('POST', path, { body, idempotencyKey: key, retryTimeoutMs: Infinity }))
    .data
}
