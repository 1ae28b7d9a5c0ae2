import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { together } from '../api.ts'
import { byName, products, titleOf } from '../live.ts'
import { Titled, useFound } from '../products/find.tsx'
import { linkTo, route } from '../route.ts'
import { say } from '../say.ts'
import { keptSignal, ofBrowser } from '../storage.ts'
import { Button, Done, Go, Lines, Search, Top } from '../ui/parts.tsx'
import { useAction } from '../ui/requests.ts'
import { clockOf, count, dayName, dayOfShop, shortDay } from '../words.ts'
import { endOf } from './change.ts'
import { Addressed, useCustomers } from './customer.tsx'
import { extrasOf, keptOf, questionOf, stateOf, stopOf, unitsOf } from './order.ts'
import { followOrders, orders, readOrder, toPack } from './orders.ts'
import { LeftOut, Missing, PackOne, Unmarked } from './pack-one.tsx'
import { begun, chosen, mark, markedHere, packed, packerOf, ticked } from './packing.ts'

/** How many orders the list shows. The next ones come when these are packed. */
const parcelsMax = 500
const phone = matchMedia('(max-width: 700px)')

/** The content of each packing sheet printed from this browser, by order number, to detect outdated sheets. */
const printed = keptSignal<ReadonlyMap<number, string>>('printed', new Map(), ofBrowser)
const contentOf = (order: OrderDetails): string => JSON.stringify([order.data?.note, keptOf(order)])

/** The packing view: a list of paid orders to print and mark as packed. On a phone, it shows one order at a time. */
export function PackView() {
  useEffect(followOrders, [])
  const { at, step } = route.value
  const list = useStill(toPack.value)
  if (step !== null) {
    const one = orders.value.get(Number(step))
    return <Sheets orders={one ? [one] : []} back={linkTo('orders', step)} />
  }
  if (at === 'sheets' || at === 'shelves') {
    const those = toPack.value.filter(({ number }) => chosen.value.has(number))
    const these = those.length > 0 ? those : toPack.value.slice(0, parcelsMax)
    return at === 'sheets' ? <Sheets orders={these} back={linkTo('pack')} /> : <Shelves orders={these} />
  }

  const isOne = at === 'one' || (phone.matches && at !== 'all')
  // An order that is cancelled during packing leaves `toPack`, but must stay on screen so that the packer notices.
  const isOver = isOne ? begun.value === null : list.every(order => stateOf(order) === 'packed')
  if (toPack.value.length === 0 && isOver) {
    return (
      <Top head={say('Everything is packed.')} why={say('New orders come here as soon as they are paid.')}>
        {packed.value.length > 0 && <Button onClick={() => mark(packed.value, false)} label={say('Undo')} />}
      </Top>
    )
  }

  return isOne ? <PackOne /> : <Many list={list} />
}

/** Keeps each order in its place, even a packed one, until the user opens the list again. New orders come at the end. */
function useStill(list: readonly OrderDetails[]): readonly OrderDetails[] {
  const numbers = useRef<readonly number[]>([])
  const known = new Set(numbers.current)
  numbers.current = [...numbers.current, ...list.map(({ number }) => number).filter(number => !known.has(number))]
  return numbers.current.flatMap(number => orders.value.get(number) ?? [])
}

function Many({ list }: { list: readonly OrderDetails[] }) {
  const { run, isBusy } = useAction()
  const [sought, setSought] = useState('')
  const { fits } = useMemo(() => questionOf(sought), [sought])
  const all = toPack.value
  const these = all.filter(({ number }) => chosen.value.has(number))
  const { createdAt = null } = all[0] ?? {}
  const oldestAt = { day: shortDay(dayOfShop(createdAt)), time: clockOf(createdAt) }
  const found = all.filter(fits)
  const oldest = found.slice(0, parcelsMax)
  const last = oldest.length < found.length ? (oldest.at(-1)?.number ?? 0) : Number.POSITIVE_INFINITY

  const isShown = (order: OrderDetails) =>
    ((order.number <= last && fits(order)) || chosen.value.has(order.number)) &&
    !(markedHere.has(order.number) && stateOf(order) === 'packed')

  const numbers = these.map(({ number }) => number)
  const sheets = these.flatMap(sheetsOf).length
  return (
    <>
      <Top
        head={say('{count} orders to pack.', { count: all.length })}
        why={all.length > 0 && say('The oldest came {day} at {time}.', oldestAt)}
      >
        <Go to={linkTo('pack', 'shelves')} label={say('List for the shelves')} />
        <Go to={linkTo('pack', 'one')} label={say('One after the other')} />
      </Top>
      {packed.value.length > 0 && (
        <Done onUndo={() => mark(packed.value, false)}>
          {say('{count} orders are packed.', { count: packed.value.length })}
        </Done>
      )}
      <Unmarked />
      <Missing />
      <Withdrawn />
      <Search label={say('Search orders to pack')} placeholder={say('Number, reference, product')} onText={setSought} />
      <div class="row choose">
        <label>
          <Tick
            checked={these.length > 0 && these.length >= oldest.length}
            choose={isOn => new Set(isOn ? oldest.map(({ number }) => number) : [])}
          />
          {these.length > 0
            ? say('{chosen} of {all} chosen', { chosen: count(these.length), all: count(all.length) })
            : oldest.length < found.length
              ? say('Choose the oldest {count}', { count: parcelsMax })
              : say('Choose all')}
        </label>
        {these.length > 0 ? (
          <Go to={linkTo('pack', 'sheets')} label={say('Print {count} sheets', { count: sheets })} />
        ) : (
          <Button disabled label={say('Print sheets')} />
        )}
        <Button class="main" disabled={these.length === 0 || isBusy} onClick={() => run(() => mark(numbers, true))}>
          {these.length > 0 ? say('Mark {count} as packed', { count: these.length }) : say('Mark as packed')}
        </Button>
      </div>
      <ol class="parcels">
        {list.filter(isShown).map(order => (
          <Parcel key={order.number} order={order} />
        ))}
      </ol>
    </>
  )
}

/** Tells the packer which printed sheets are no longer right, because their orders have changed */
function Withdrawn() {
  const numbers = [...printed.value.keys()]
  const unread = numbers.filter(number => !orders.peek().has(number))
  useEffect(() => void together(unread, readOrder), [])
  const isRight = (order: OrderDetails) =>
    stateOf(order) === 'packed' || (stateOf(order) === 'paid' && printed.value.get(order.number) === contentOf(order))
  const known = numbers.flatMap(number => orders.value.get(number) ?? [])
  const those = known.filter(order => !isRight(order)).map(({ number }) => number)
  if (those.length === 0) return null

  const given = { count: those.length, numbers: those.join(', ') }

  const forget = () => {
    printed.value = new Map([...printed.value].filter(([number]) => !those.includes(number)))
  }

  return (
    <p class="tell" role="status">
      {say('Take out {count} printed sheets, they are no longer right: {numbers}.', given)}{' '}
      <Button onClick={forget} label={say('They are out')} />
    </p>
  )
}

function Tick({
  choose,
  ...box
}: {
  checked: boolean
  disabled?: boolean
  choose: (isOn: boolean) => ReadonlySet<number>
}) {
  const change = (isOn: boolean) => {
    chosen.value = choose(isOn)
  }
  return <input type="checkbox" class="tick" {...box} onChange={event => change(event.currentTarget.checked)} />
}

function Parcel({ order }: { order: OrderDetails }) {
  const { number, createdAt, reference, data = {} } = order
  const isOff = stateOf(order) !== 'paid'
  const by = packerOf(order)
  return (
    <li class={isOff ? 'off' : ''}>
      <label>
        <Tick
          disabled={isOff}
          checked={chosen.value.has(number) && !isOff}
          choose={isOn => ticked(chosen.value, number, isOn)}
        />
        <b>{number}</b>{' '}
        <small>
          {shortDay(dayOfShop(createdAt))} {clockOf(createdAt)}
        </small>
        {reference && <small class="known">{reference}</small>}
      </label>
      <div>
        {isOff ? (
          <span class="tell">{endOf(order)}</span>
        ) : (
          <>
            {data.note && <span class="tell">{data.note}</span>}
            <LeftOut order={order} />
            {by && <small>{say('{name} packs it', { name: by })}</small>}
            {extrasOf(order) && <small>{extrasOf(order)}</small>}
          </>
        )}
        <ul class="units">
          {keptOf(order).map(({ name, units }) => (
            <li key={name}>
              <b>{count(units)}</b>
              <span>{titleOf(name)}</span>
              {titleOf(name) !== name && <small>{name}</small>}
            </li>
          ))}
        </ul>
      </div>
      {!isOff && <Go class="close" to={linkTo('orders', number)} label={say('Open')} />}
    </li>
  )
}

/** How many products fit on a packing sheet, even if each title takes two rows */
const linesMax = 10

/** The printed packing slip has one checkbox per unit, up to this many. A larger quantity gets a single checkbox. */
const boxesMax = 12

function sheetsOf(order: OrderDetails) {
  const kept = keptOf(order)
  const all = Math.max(1, Math.ceil(kept.length / linesMax))
  return Array.from({ length: all }, (_, at) => ({
    order,
    at: at + 1,
    all,
    lines: kept.slice(at * linesMax, (at + 1) * linesMax),
  }))
}

function Sheets({ orders, back }: { orders: readonly OrderDetails[]; back: string }) {
  const sheets = orders.flatMap(sheetsOf)
  const { customers, missing, isReading } = useCustomers(orders)

  const start = () => {
    const here = orders.filter(order => stateOf(order) === 'paid')
    printed.value = new Map([...printed.value, ...here.map(order => [order.number, contentOf(order)] as const)])
    print()
  }

  return (
    <>
      <Top
        head={say('{count} sheets', { count: sheets.length })}
        why={missing > 0 ? say('Missing addresses: {missing}', { missing }) : say('The oldest order comes first.')}
      >
        <Button class="main" disabled={isReading} onClick={start} label={say('Print')} />
        <Go to={back} label={say('Back')} />
      </Top>
      <div class="sheets">
        {sheets.map(({ order, at, all, lines }) => (
          <article key={`${order.number} ${at}`} class="sheet">
            <header class="row between">
              <h2>{say('Order {number}', { number: order.number })}</h2>
              <span>{say('Sheet {at} of {all}', { at, all })}</span>
            </header>
            <b class="large">{order.reference}</b>
            <small>
              {dayName(dayOfShop(order.createdAt))}, {clockOf(order.createdAt)}
            </small>
            <b>{extrasOf(order)}</b>
            <Addressed customer={customers.get(order.number)} />
            {stopOf(order) !== '' && <p class="must large">{stopOf(order)}</p>}
            {stateOf(order) === 'unpaid' && <p class="must large">{say('Not paid yet. Do not send it.')}</p>}
            {order.data?.note && <p class="must large">{order.data.note}</p>}
            <table>
              <tbody>
                {lines.map(({ name, units }) => (
                  <tr key={name}>
                    <td class="boxes">
                      {Array.from({ length: units > boxesMax ? 1 : units }, (_, at) => (
                        <i key={at} />
                      ))}
                    </td>
                    <td>
                      <b>{count(units)}</b>
                    </td>
                    <td>
                      <b>{titleOf(name)}</b>
                      {titleOf(name) !== name && <small>{name}</small>}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
            <footer class="small">{say('{count} units in this order', { count: unitsOf(order) })}</footer>
          </article>
        ))}
      </div>
    </>
  )
}

/** A pick list: the products of all these orders added up, for one walk along the shelves */
function Shelves({ orders: those }: { orders: readonly OrderDetails[] }) {
  const wanted = those.flatMap(order => keptOf(order).map(line => ({ ...line, number: order.number })))
  const needs = Map.groupBy(wanted, ({ name }) => name)
  const sorted = useFound(byName([...needs.keys()].map(name => products.value.get(name) ?? { name })), '')
  return (
    <>
      <Top
        head={say('{count} products for the parcels.', { count: needs.size })}
        why={say('In brackets is how many each order needs.')}
      >
        <Button class="main" onClick={() => print()} label={say('Print')} />
        <Go to={linkTo('pack', 'all')} label={say('Back')} />
      </Top>
      <Lines
        class="differences"
        head={[say('Product'), say('Units'), say('Orders')]}
        rows={sorted.map(product => {
          const lines = needs.get(product.name) ?? []
          return [
            <Titled product={product} />,
            <b>{count(lines.reduce((sum, { units }) => sum + units, 0))}</b>,
            <span class="wrap">{lines.map(({ number, units }) => `${number} (${count(units)})`).join(', ')}</span>,
          ]
        })}
      />
    </>
  )
}
