import { useEffect, useState } from 'preact/hooks'
import { requestOnce } from '../shared/api.ts'
import { PlainButton } from '../shared/ui/components.tsx'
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
const maxListedOrders = 4

const timeFormatter = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })

/** The page that students see on their phones during the classroom demo. */
export function StudentView() {
  const { customer, orders, pending } = studentState.value
  // After a purchase, the phone shows the order until the student asks to choose another product.
  const [isChoosing, setChoosing] = useState(false)
  useEffect(() => setChoosing(false), [pending?.key])

  const lostOrder = orders.find(({ isLost }) => isLost)
  const isMyTurn = customer > 0 && classroomState.value?.challenge?.turn === customer

  const renderScreen = () => {
    if (lostOrder) return <LostOrder number={lostOrder.number} />
    if (pending) return <PendingOrder key={pending.key} name={pending.name} />
    if (isMyTurn) return <ChallengeTurn />
    if (rejectedPurchase.value) return <RejectedOrder {...rejectedPurchase.value} />
    if (orders.length > 0 && !isChoosing) return <ConfirmedOrders onChoose={() => setChoosing(true)} />

    return (
      <>
        <h1>Buy something.</h1>
        <p class="quiet">You’re customer {customer || '…'}. Tap a product to buy one. It’s free.</p>
        <ProductButtons />
      </>
    )
  }

  return (
    <main class={lostOrder ? 'phone lost' : 'phone'} aria-live="polite">
      {renderScreen()}
    </main>
  )
}

function ProductButtons({ exclude }: { exclude?: string }) {
  return (
    <div class="shelf">
      {[...classroomProducts.value.values()]
        .filter(({ name }) => name !== exclude)
        .map(({ name, quantity }) => (
          <PlainButton key={name} disabled={quantity === 0} onClick={() => buyOne(name)}>
            {getDisplayTitle(name)} <span>{quantity} left</span>
          </PlainButton>
        ))}
    </div>
  )
}

function PendingOrder({ name }: { name: string }) {
  const [isSlow, setSlow] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setSlow(true), showOutcomeUnknownAfterMs)
    return () => clearTimeout(timer)
  }, [])

  if (!isSlow) return <h1>One {getDisplayTitle(name)}…</h1>

  return (
    <>
      <h1>We don’t know yet if your order went through.</h1>
      <p>Retrying…</p>
      <p class="quiet">No need to tap again. However often we retry, you’ll get only one {getDisplayTitle(name)}.</p>
    </>
  )
}

function ConfirmedOrders({ onChoose }: { onChoose: () => void }) {
  const { orders } = studentState.value
  const [latestOrder] = orders
  if (latestOrder === undefined) return null

  const { name, number } = latestOrder
  const fault = describeLastFault(classroomState.value)
  const available = classroomProducts.value.get(name)?.quantity ?? 0
  const hiddenCount = orders.length - maxListedOrders
  const statusBadge = <span class="safe">{isVerifyingOrders.value ? '…' : 'safe'}</span>

  return (
    <>
      {isVerifyingOrders.value ? (
        <>
          <h1>{fault === null ? 'One moment.' : `${fault}.`}</h1>
          <p>Checking that the shop still has your orders…</p>
        </>
      ) : (
        <>
          <h1 class="safe">Order {number} is safe.</h1>
          <p>
            One {getDisplayTitle(name)}. {explainDurability(number)}
          </p>
        </>
      )}
      <PlainButton class="main" disabled={available === 0} onClick={() => void buyOne(name)}>
        Buy another {getDisplayTitle(name)} <span>{available} left</span>
      </PlainButton>
      <PlainButton onClick={onChoose} label="Buy something else" />
      <ul>
        {orders.slice(0, maxListedOrders).map(order => (
          <li key={order.number}>
            Order {order.number}, {getDisplayTitle(order.name)} {statusBadge}
          </li>
        ))}
        {hiddenCount > 0 && (
          <li>
            {hiddenCount} more {statusBadge}
          </li>
        )}
      </ul>
    </>
  )
}

function explainDurability(number: number): string {
  if (!isClassroomConnected.value) return 'Can’t reach the shop. We’ll check your order when it’s back.'

  const { newestOrderNumber = 0, atMs = 0, fault = null } = lastVerification.value ?? {}
  if (fault !== null && number <= newestOrderNumber) {
    return `We checked at ${timeFormatter.format(atMs)}, after ${fault}, and it’s still there.`
  }

  return `${classroomState.value?.isInDatabase ? 'The database has' : 'Two of three replicas have'} it on disk.`
}

function ChallengeTurn() {
  const { leader, replicas = [] } = classroomState.value ?? {}
  const [isSent, setSent] = useState(false)

  const kill = async (name: string) => {
    setSent(true)
    // Ignore the response: the event stream reports which replica was killed, even if another student was faster.
    await requestOnce('POST', '/class/kills', { body: { name } })
  }

  return (
    <>
      <h1>Your turn: try to lose an order.</h1>
      <p class="quiet">Kill one of the replicas, then see if your orders are still there.</p>
      {replicas.map(({ name }) => (
        <PlainButton key={name} disabled={isSent} onClick={() => void kill(name)}>
          {getReplicaLetter(name)} <span>{name === leader && 'leads'}</span>
        </PlainButton>
      ))}
    </>
  )
}

const RejectedOrder = ({ name, isSoldOut }: { name: string; isSoldOut: boolean }) => (
  <>
    <h1>{isSoldOut ? `${getDisplayTitle(name)} just sold out.` : 'The shop rejected your order.'}</h1>
    <p>{isSoldOut && 'Someone else got the last one. '}Nothing was ordered.</p>
    <ProductButtons exclude={name} />
  </>
)

const LostOrder = ({ number }: { number: number }) => (
  <div role="alert">
    <h1>Order {number} was lost.</h1>
    <p>The shop confirmed this order, but now has no record of it.</p>
    <p>This should never happen. You win! Show this to your teacher.</p>
  </div>
)
