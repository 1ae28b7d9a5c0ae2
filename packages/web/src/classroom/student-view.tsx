import { useEffect, useState } from 'preact/hooks'
import { requestOnce } from '../shared/api.ts'
import { Button } from '../shared/ui/components.tsx'
import {
  buyOne,
  classroomProducts,
  classroomState,
  describeLastFault,
  getDisplayTitle,
  getReplicaLetter,
  isClassroomConnected,
  isVerifyingOrders,
  lastVerification,
  rejectedPurchase,
  studentState,
} from './classroom-state.ts'

const showOutcomeUnknownAfterMs = 700
const listedMax = 4

const times = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })

/** The page that students see on their phones in the classroom demo */
export function StudentView() {
  const { customer, orders, pending } = studentState.value
  // When the customer has bought something, the phone shows the order until he wants to choose another product.
  const [isChoosing, setChoosing] = useState(false)
  useEffect(() => setChoosing(false), [pending?.key])
  const lost = orders.find(({ isLost }) => isLost)
  const isTurn = customer > 0 && classroomState.value?.challenge?.turn === customer

  return (
    <main class={lost ? 'phone lost' : 'phone'} aria-live="polite">
      {lost ? (
        <Lost number={lost.number} />
      ) : pending ? (
        <Asking key={pending.key} name={pending.name} />
      ) : isTurn ? (
        <Turn />
      ) : rejectedPurchase.value ? (
        <Refused {...rejectedPurchase.value} />
      ) : orders.length > 0 && !isChoosing ? (
        <Safe onChoose={() => setChoosing(true)} />
      ) : (
        <>
          <h1>Buy something.</h1>
          <p class="quiet">You are customer {customer || '…'}. One tap buys one, and costs nothing.</p>
          <Shelf />
        </>
      )}
    </main>
  )
}

function Shelf({ without }: { without?: string }) {
  return (
    <div class="shelf">
      {[...classroomProducts.value.values()]
        .filter(({ name }) => name !== without)
        .map(({ name, quantity }) => (
          <Button key={name} disabled={quantity === 0} onClick={() => buyOne(name)}>
            {getDisplayTitle(name)} <span>{quantity} left</span>
          </Button>
        ))}
    </div>
  )
}

function Asking({ name }: { name: string }) {
  const [isLong, setLong] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setLong(true), showOutcomeUnknownAfterMs)
    return () => clearTimeout(timer)
  }, [])
  if (!isLong) return <h1>One {getDisplayTitle(name)}…</h1>

  return (
    <>
      <h1>We do not know yet whether this went through.</h1>
      <p>Asking…</p>
      <p class="quiet">You need not tap again. However often we ask, you get one {getDisplayTitle(name)}.</p>
    </>
  )
}

function Safe({ onChoose }: { onChoose: () => void }) {
  const { orders } = studentState.value
  const [last] = orders
  if (last === undefined) return null

  const { name, number } = last
  const fault = describeLastFault(classroomState.value)
  const left = classroomProducts.value.get(name)?.quantity ?? 0
  const others = orders.length - listedMax
  const state = <span class="safe">{isVerifyingOrders.value ? '…' : 'safe'}</span>

  return (
    <>
      {isVerifyingOrders.value ? (
        <>
          <h1>{fault === null ? 'One moment.' : `${fault}.`}</h1>
          <p>Does the shop still have your orders? Asking…</p>
        </>
      ) : (
        <>
          <h1 class="safe">Order {number} is safe.</h1>
          <p>
            One {getDisplayTitle(name)}. {proofOf(number)}
          </p>
        </>
      )}
      <Button class="main" disabled={left === 0} onClick={() => void buyOne(name)}>
        Buy another {getDisplayTitle(name)} <span>{left} left</span>
      </Button>
      <Button onClick={onChoose} label="Buy something else" />
      <ul>
        {orders.slice(0, listedMax).map(order => (
          <li key={order.number}>
            Order {order.number}, {getDisplayTitle(order.name)} {state}
          </li>
        ))}
        {others > 0 && (
          <li>
            {others} more {state}
          </li>
        )}
      </ul>
    </>
  )
}

function proofOf(number: number): string {
  if (!isClassroomConnected.value) return 'The shop is out of sight, and will be asked again.'

  const { newest = 0, atMs = 0, fault = null } = lastVerification.value ?? {}
  if (fault !== null && number <= newest) {
    return `The shop was asked again at ${times.format(atMs)}, after ${fault}, and has it.`
  }

  return `${classroomState.value?.isInDatabase ? 'The database has' : 'Two of three replicas have'} it on disk.`
}

function Turn() {
  const { leader, replicas = [] } = classroomState.value ?? {}
  const [isSent, setSent] = useState(false)

  const kill = async (name: string) => {
    setSent(true)
    // The response is ignored: the event stream reports which replica was killed, even if another student was faster.
    await requestOnce('POST', '/class/kills', { body: { name } })
  }

  return (
    <>
      <h1>Your turn: try to lose one.</h1>
      <p class="quiet">Kill one of the three. Then look whether your orders are still there.</p>
      {replicas.map(({ name }) => (
        <Button key={name} disabled={isSent} onClick={() => void kill(name)}>
          {getReplicaLetter(name)} <span>{name === leader && 'leads'}</span>
        </Button>
      ))}
    </>
  )
}

const Refused = ({ name, isSoldOut }: { name: string; isSoldOut: boolean }) => (
  <>
    <h1>{isSoldOut ? `The last ${getDisplayTitle(name)} is sold.` : 'The shop said no.'}</h1>
    <p>{isSoldOut && 'Somebody was faster. '}Nothing was ordered for you.</p>
    <Shelf without={name} />
  </>
)

const Lost = ({ number }: { number: number }) => (
  <div role="alert">
    <h1>Order {number} is lost.</h1>
    <p>The shop said that it was safe. Now the shop does not know it.</p>
    <p>This must never happen. You have won: show this to your teacher.</p>
  </div>
)
