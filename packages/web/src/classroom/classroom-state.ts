import type { ApiPath, ClassroomState, Product, RouteData } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { catchApiError, generateIdempotencyKey, type RequestBody, requestWithRetry } from '../shared/api.ts'
import { subscribeToEvents } from '../shared/event-stream.ts'
import { accessToken, safeLocalStorage, setMapEntry } from '../shared/storage.ts'

export const classroomState = signal<ClassroomState | null>(null)
export const classroomProducts = signal<ReadonlyMap<string, Product>>(new Map())
export const getDisplayTitle = (name: string): string => classroomProducts.value.get(name)?.title ?? name
export const isClassroomConnected = signal(false)

/**
 * Follows the classroom demo's events for as long as the page is open.
 * Calls `onDisruption` after each fault and each reconnect, so the caller can check for lost orders.
 */
export function subscribeToClassroom(onDisruption: () => void = () => {}): void {
  subscribeToEvents('/events?after=0', {
    async onOpen() {
      isClassroomConnected.value = true
      onDisruption()
    },
    onEvent({ event, data }) {
      if (event === 'product') {
        const product: Product = JSON.parse(data)
        // A product without a price is inactive.
        setMapEntry(classroomProducts, product.name, product.price === undefined ? null : product)
      }

      if (event !== 'class') return

      const previousState = classroomState.value
      classroomState.value = JSON.parse(data) as ClassroomState
      if (classroomState.value.faults[0]?.id === previousState?.faults[0]?.id) return

      onDisruption()
      // Vibrate the phone, if it can, so the whole class notices that a process was killed or paused.
      if (previousState !== null && 'vibrate' in navigator) navigator.vibrate(300)
    },
    onClose() {
      isClassroomConnected.value = false
    },
  })
}

/** Returns the letter that the class knows a replica by: `order-1` is A. */
export function getReplicaLetter(name: string): string {
  const replicaNumber = Number(name.split('-')[1])
  return 'ABCDEFGHI'[replicaNumber - 1] ?? name
}

/** Describes the last fault, without a final period: "A was killed". Returns null if there hasn't been one. */
export function describeLastFault(state: ClassroomState | null): string | null {
  const fault = state?.faults[0]
  return fault === undefined ? null : `${getReplicaLetter(fault.name)} was ${fault.how}`
}

/** A confirmed order. `receipt` is the server's signature, which proves that the order was confirmed. */
type Purchase = { number: number; name: string; key: string; receipt: string; isLost?: boolean }

/** What a student's phone keeps across reloads. The names are fixed by the stored format. */
interface StudentState {
  customer: number
  /** The student's access token. */
  pass: string
  /** The confirmed orders, newest first. */
  orders: readonly Purchase[]
  /** The order that is still unanswered. It's resent under the same idempotency key until the server responds. */
  pending: { name: string; key: string } | null
}

const storageKey = 'bazaar-phone'
const checkBatchSize = 500

const initialState: StudentState = { customer: 0, pass: '', orders: [], pending: null }
const loadStudentState = (): StudentState => JSON.parse(safeLocalStorage.getItem(storageKey) ?? 'null') ?? initialState
export const studentState = signal<StudentState>(loadStudentState())
export const rejectedPurchase = signal<{ name: string; isSoldOut: boolean } | null>(null)

/** The latest check for lost orders. `fault` describes the last fault before the check, such as "A was killed". */
export const lastVerification = signal<{ newestOrderNumber: number; atMs: number; fault: string | null } | null>(null)
export const isVerifyingOrders = signal(false)

/** Updates the student's state in local storage. Rereads it first, because another tab may have bought something. */
function updateStudentState(getUpdate: (state: StudentState) => Partial<StudentState>): void {
  const state = loadStudentState()
  studentState.value = { ...state, ...getUpdate(state) }
  safeLocalStorage.setItem(storageKey, JSON.stringify(studentState.value))
}

addEventListener('storage', ({ key }) => {
  if (key === storageKey) studentState.value = loadStudentState()
})

/** Joins the classroom demo and gets this phone's customer number. Forgets any orders from an earlier class. */
export async function joinClassroom(): Promise<void> {
  accessToken.value = studentState.value.pass
  const { customer, pass, isNew } = await postUntilAnswered('/class/customers', {})
  updateStudentState(state => ({ ...(isNew ? initialState : state), customer, pass }))
  accessToken.value = pass

  const { pending } = studentState.value
  if (pending !== null) void buyOne(pending.name, pending.key)
}

export async function buyOne(name: string, key = generateIdempotencyKey()): Promise<void> {
  rejectedPurchase.value = null
  updateStudentState(() => ({ pending: { name, key } }))

  const clearPending = ({ pending }: StudentState) => ({ pending: pending?.key === key ? null : pending })
  const error = await catchApiError(async () => {
    const order = await postUntilAnswered('/class/orders', { name }, key)
    updateStudentState(state => ({ ...clearPending(state), orders: [order, ...state.orders] }))
  })

  if (error === null) return

  updateStudentState(clearPending)
  rejectedPurchase.value = { name, isSoldOut: error.reason === 'OUT_OF_STOCK' }
}

/** Set when a disruption happens during a check, which must then be repeated. */
let needsVerification = false

/** Checks that the shop still has every order that the student placed from this browser. */
export async function verifyStudentOrders(): Promise<void> {
  needsVerification = true
  if (isVerifyingOrders.value) return

  isVerifyingOrders.value = true
  while (needsVerification) {
    needsVerification = false
    const fault = describeLastFault(classroomState.value)
    const { orders } = studentState.value
    const lost = await findLostOrders(orders)

    const markIfLost = (order: Purchase) => (lost.has(order.number) ? { ...order, isLost: true } : order)
    updateStudentState(state => ({ orders: state.orders.map(markIfLost) }))
    lastVerification.value = { newestOrderNumber: orders[0]?.number ?? 0, atMs: Date.now(), fault }
  }

  isVerifyingOrders.value = false
}

async function findLostOrders(orders: readonly Purchase[]): Promise<Set<number>> {
  const lost = new Set<number>()
  for (let offset = 0; offset < orders.length; offset += checkBatchSize) {
    const batch = orders.slice(offset, offset + checkBatchSize)
    const receipts = batch.map(({ number, key, receipt }) => ({ number, key, receipt }))
    const response = await postUntilAnswered('/class/checks', { orders: receipts })
    for (const number of response.lost) lost.add(number)
  }

  return lost
}

/** Retries a POST until the server accepts or rejects it. A rejection throws an `ApiRequestError`. */
async function postUntilAnswered<Path extends string>(
  path: ApiPath<'POST', Path>,
  body: RequestBody<'POST', Path>,
  idempotencyKey = generateIdempotencyKey(),
): Promise<RouteData<'POST', Path>> {
  const { data } = (await requestWithRetry<'POST', Path>('POST', path, {
    body,
    idempotencyKey,
    retryTimeoutMs: Infinity,
  })) as { data: RouteData<'POST', Path> }
  return data
}
