import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { moneyOf } from '@bazaar/contract/money'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { refusalOf, ShopRefusal } from '../api.ts'
import { titleOf } from '../live.ts'
import { isAsking } from '../outbox.ts'
import { taken, typedPrice } from '../products/edits.tsx'
import { linkTo, route } from '../route.ts'
import { say } from '../say.ts'
import { type Fields, Form, RefusalNote } from '../ui/form.tsx'
import { Banner, Button, Go, Lines, TextField } from '../ui/parts.tsx'
import { useAction } from '../ui/requests.ts'
import { Panel } from '../ui/work.tsx'
import { count, money, plain } from '../words.ts'
import { changeSeen, payBack, whatHappened } from './change.ts'
import { CustomerOf } from './customer.tsx'
import { counterWays, isOfStore, owedOf, packerIn, stateOf, unitsOf } from './order.ts'
import { History, moneyIsElsewhere, ReturnForm, StatePill } from './order-parts.tsx'
import { orders, readOrder } from './orders.ts'

export function OrderPanel({ number }: { number: number }) {
  const { run, refusal } = useAction()
  const order = orders.value.get(number)

  // Reads the order again, because the list may have an older version of it.
  useEffect(() => void run(() => readOrder(number)), [number])
  return (
    <Panel title={say('Order {number}', { number })} state={order && <StatePill order={order} />}>
      <RefusalNote refusal={refusal} />
      {order && (
        <>
          <Carried order={order} />
          <Ordered order={order} />
          <Steps order={order} />
          <History order={order} />
        </>
      )}
    </Panel>
  )
}

type Step = 'look' | 'cancel' | 'return' | 'money'

function Steps({ order }: { order: OrderDetails }) {
  const { number, total, refunded = 0, type, packed, data = {} } = order
  const [step, setStep] = useState<Step>(route.value.step === 'cancel' ? 'cancel' : 'look')
  const { run, isBusy, refusal } = useAction()
  const atFirst = useMemo(() => order, [step])

  /** The order as the user saw it when he began this step. If it has changed since, the shop refuses his change. */
  const seen = step === 'look' ? order : atFirst

  const attempt = (action: () => Promise<void>) =>
    run(async () => {
      const refusal = await refusalOf(action)
      if (refusal !== null && refusal.reason !== 'CHANGED') throw refusal
      setStep('look')
      if (refusal !== null) throw new ShopRefusal('CHANGED', whatHappened(seen, await readOrder(number)))
    })

  const [state, isStore, isOvertaken] = [stateOf(order), isOfStore(order), refusal?.reason === 'CHANGED']
  const change = (wanted: OrderChange) => attempt(() => changeSeen(seen, wanted))

  /** Refunds an online store order through Stripe. For other orders, only records that the money was handed back. */
  const giveBack = (sum: number, cancel = false) => {
    const total = moneyOf([refunded, sum])
    return isStore ? attempt(() => payBack(seen, { total, cancel })) : change({ refunded: total })
  }

  const isWaiting = isBusy || isAsking(`/orders/${number}`)

  const act = (label: string, onClick: () => unknown, kind = '') => (
    <Button key={label} class={kind} disabled={isWaiting} onClick={onClick} label={label} />
  )

  const ask = (label: string, next: Step, kind = '') => (
    <Button class={kind} onClick={() => setStep(next)} label={label} />
  )

  const [left, owed] = [moneyOf([total, -refunded]), owedOf(order)]
  const [all, due] = [money(left), money(owed)]
  const problem = (step === 'look' || !isOvertaken) && <RefusalNote refusal={refusal} />
  if (step === 'cancel' && (state === 'paid' || state === 'packed')) {
    const cancel = () => (isStore ? giveBack(left, true) : change({ state: 'cancelled' }))
    return (
      <div class="cut">
        <h2>{say('Cancel order {number}?', { number })}</h2>
        <GiveBack order={order} owed={left} />
        {problem}
        <p class="note">
          {!(isStore && packed) && say('{count} units are for sale again at once.', { count: unitsOf(order) })}{' '}
          {say('This cannot be undone.')}
        </p>
        <div class="row">
          {act(isStore ? say('Cancel and pay back {all}', { all }) : say('Cancel the order'), cancel, 'main')}
          {ask(say('Keep it'), 'look')}
        </div>
      </div>
    )
  }
  if (step === 'return') {
    return (
      <>
        <ReturnForm order={order} isBusy={isWaiting} onSave={change} onBack={() => setStep('look')} />
        {problem}
      </>
    )
  }
  if (step === 'money') {
    const give = async (field: Fields) => {
      const [sum, refund] = [taken(typedPrice(field('sum'))), field('reason')]
      if (sum > left) throw new ShopRefusal('INVALID', say('the customer has paid no more than {all}', { all }))
      const now = (await giveBack(sum)) && orders.peek().get(number)
      if (now && refund !== '') await changeSeen(now, { data: { refund } })
    }

    return (
      <Form class="cut" onSend={give}>
        <h2>{say('Give money back')}</h2>
        <TextField label={say('Amount, {all} at most', { all })} name="sum" inputMode="decimal" required />
        <TextField label={say('Reason')} name="reason" maxLength={200} />
        {!isStore && <p class="note">{moneyIsElsewhere}</p>}
        {problem}
        <div class="row">
          <Button
            type="submit"
            class="main"
            disabled={isWaiting}
            label={isStore ? say('Pay it back') : say('I gave it back')}
          />
          {ask(say('Back'), 'look')}
        </div>
      </Form>
    )
  }

  const isBought = (state === 'paid' || state === 'packed') && type !== 'sell'
  /** False if the order has a payment page at Stripe: then it can be paid only there. */
  const isPaidHere = data.page === undefined
  const isWithdrawn = data.withdrawn !== undefined
  const cancelWords = isOvertaken ? say('Cancel and give back {all}', { all }) : say('Cancel')

  return (
    <>
      {problem}
      <GiveBack order={order} owed={owed} />
      <div class="row">
        {owed > 0 &&
          act(isStore ? say('Pay back {due}', { due }) : say('I gave back {due}', { due }), () => giveBack(owed))}
        {state === 'unpaid' && isPaidHere && act(say('Mark as paid'), () => change({ state: 'placed' }), 'main')}
        {state === 'unpaid' && act(say('Cancel'), () => change({ state: 'cancelled' }))}
        {state === 'late' && isPaidHere && act(say('Paid after all'), () => change({ state: 'placed' }))}
        {isBought && packed === undefined && act(say('Have it packed'), () => change({ packed: false }))}
        {isBought && packed === false && act(say('Packed'), () => change({ packed: true }), isWithdrawn ? '' : 'main')}
        {isBought && packed && act(say('Not packed yet'), () => change({ packed: false }))}
        {isBought && ask(say('Something came back'), 'return')}
        {isBought && left > 0 && ask(say('Give money back'), 'money')}
        {isBought &&
          ask(
            isStore ? say('Cancel and pay back {all}', { all }) : cancelWords,
            'cancel',
            isWithdrawn && !packed ? 'main' : '',
          )}
        {state !== 'cancelled' && state !== 'late' && <Go to={linkTo('pack', 'sheets', number)} label={say('Print')} />}
      </div>
    </>
  )
}

const paidBy = (payment: string): string => say('Payment: {payment}.', { payment: counterWays.get(payment) ?? payment })

function GiveBack({ order, owed }: { order: OrderDetails; owed: number }) {
  if (owed <= 0) return null
  const { payment } = order.data ?? {}
  const paid = payment === undefined ? '' : paidBy(payment)
  const how = isOfStore(order) ? say('Stripe pays it to the customer at once.') : `${paid} ${moneyIsElsewhere}`

  return <Banner head={say('Give back {sum}.', { sum: money(owed) })} more={how} />
}

/** Fields of an online order's `data` that the panel hides, because they are internal or are shown elsewhere */
const ofStore = ['page', 'payment', 'withdrawn', 'dispute', 'took', 'mail']

function Carried({ order }: { order: OrderDetails }) {
  const { customer, reference, key, data: { note, ...data } = {} } = order
  const isStore = data.page !== undefined
  const names = [reference, customer && say('customer {customer}', { customer })].filter(Boolean).join(', ')
  const listed = Object.entries(data).filter(([name]) => !(isStore && ofStore.includes(name)))

  const inWords = (name: string, text: string) => {
    if (name === 'payment') return paidBy(text)
    if (name === 'packer') return say('Packer: {name}', { name: packerIn(data) ?? '' })
    if (name === 'missing') return say('{product} is missing.', { product: text.split('\n').map(titleOf).join(', ') })
    return say('<bdi>{name}</bdi>: <bdi>{text}</bdi>', { name: name === 'refund' ? say('Reason') : name, text })
  }

  return (
    <>
      {names && <bdi class="known quiet">{names}</bdi>}
      {note && <p class="tell">{note}</p>}
      {isStore && <CustomerOf order={order} />}
      {key && !isStore && <small class="known">{say('Key <bdi>{key}</bdi>', { key })}</small>}
      {listed.map(([name, text]) => (
        <small class="known" key={name}>
          {inWords(name, text)}
        </small>
      ))}
    </>
  )
}

export const Ordered = ({ order: { lines, extras = [], total, refund, refunded = 0 } }: { order: OrderDetails }) => (
  <Lines
    rows={[
      ...lines.map(({ name, quantity, price, returned }) => [
        <>
          {count(quantity)} {titleOf(name)}
          {titleOf(name) !== name && <small>{name}</small>}
          {returned > 0 && <small>{say('{count} came back', { count: returned })}</small>}
        </>,
        plain(price * quantity),
      ]),
      ...extras.map(({ title, price }) => [<span class="quiet">{title}</span>, plain(price)]),
    ]}
    foot={[
      [say('Total'), money(total)],
      ...(refund > 0 ? [[say('Came back'), money(-refund)]] : []),
      ...(refunded > 0 ? [[say('Given back'), money(-refunded)]] : []),
    ]}
  />
)
