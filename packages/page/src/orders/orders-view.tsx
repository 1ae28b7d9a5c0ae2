import type { OrderDetails } from '@bazaar/contract'
import { useEffect } from 'preact/hooks'
import { isOfLoad } from '../cluster/load.ts'
import { titleOf, today } from '../live.ts'
import { linkTo, route } from '../route.ts'
import { say } from '../say.ts'
import { Button, Go, Search, Top, WorkTable } from '../ui/parts.tsx'
import { enter, Opener, openRow, Work } from '../ui/work.tsx'
import { clockOf, count, dayName, dayOfShop, money, plain } from '../words.ts'
import { booksOf, leftIn, type Span, useBooks } from './books.ts'
import { type OrderWord, stateOf, stateWords } from './order.ts'
import { OrderPanel } from './order-panel.tsx'
import { StatePill } from './order-parts.tsx'
import { find, followOrders, found, isLooking, newer, next, orders, query, show, toPack, unpaid } from './orders.ts'

const filters = ['all', ...Object.keys(stateWords)] as (OrderWord | 'all')[]

const columns = [
  [say('No.'), 60],
  [say('Time'), 72],
  [say('Reference'), 112],
  [say('What')],
  [say('State'), 196],
  [say('Total'), 96, 'num'],
] as const

const linesNamed = 3

export function OrdersView() {
  useEffect(followOrders, [])
  const rows = (found.value ?? []).flatMap(number => orders.value.get(number) ?? [])
  const days = Map.groupBy(rows, ({ createdAt }) => dayOfShop(createdAt))
  useBooks([...new Set([today.value, ...days.keys()])].filter(day => day !== '').map((day): Span => [day, day]))

  const books = booksOf([today.value, today.value])
  const waiting = { unpaid: count(unpaid.value.length), packs: count(toPack.value.length) }
  const open = /^[1-9]\d{0,15}$/.test(route.value.at ?? '') ? Number(route.value.at) : null
  return (
    <>
      <Top
        head={found.value === null ? say('Reading the orders…') : say('{unpaid} unpaid, {packs} to pack.', waiting)}
        why={books !== null && say('{money} today.', { money: money(leftIn(books)) })}
      >
        <Go to={linkTo('shop')} label={say('Sell at the counter')} />
      </Top>
      <Work
        label={say('Order')}
        panel={open !== null && <OrderPanel key={open} number={open} />}
        hint={
          <>
            <p>{say('Search for anything that you remember: a number, a reference, a product, a day.')}</p>
            <p>{say('“mug yesterday” works too.')}</p>
            <p>{say('<kbd>/</kbd> search, <kbd>↑</kbd> <kbd>↓</kbd> move, <kbd>Esc</kbd> close')}</p>
          </>
        }
      >
        <Search
          label={say('Search orders')}
          placeholder={say('#217, K-1012, mug, yesterday…')}
          defaultValue={query.peek().text}
          onText={text => find({ text: text.trim() }, true)}
          onKeyDown={({ key }) => key === 'Enter' && openTheOnlyOne()}
        >
          <fieldset class="row" aria-label={say('State')}>
            {filters.map(state => (
              <Button
                key={state}
                class="bare"
                aria-pressed={query.value.state === state}
                onClick={() => find({ state })}
                label={state === 'all' ? say('All') : stateWords[state]}
              />
            ))}
          </fieldset>
        </Search>
        {newer.value.size > 0 && (
          <Button
            class="newer"
            onClick={() => find({})}
            label={say('{count} new orders', { count: newer.value.size })}
          />
        )}
        <WorkTable class="by-day" columns={columns}>
          {[...days].map(([day, those]) => (
            <Day key={day} day={day} orders={those} />
          ))}
        </WorkTable>
        <p class="note found" role="status">
          {found.value?.length === 0 && (isLooking.value ? say('Looking…') : nothing())}
        </p>
        {next.value !== null && <Button onClick={() => show(next.peek() ?? 0)} label={say('Show older orders')} />}
      </Work>
    </>
  )
}

/** The orders of one day. Shows the income of the day, too, unless a search hides some of its orders. */
function Day({ day, orders }: { day: string; orders: readonly OrderDetails[] }) {
  const books = booksOf([day, day])
  const isWhole = query.value.text === '' && query.value.state === 'all' && day !== ''
  return (
    <tbody>
      <tr class="day">
        <th colSpan={5} scope="rowgroup">
          {dayName(day)}
        </th>
        <td class="num">{isWhole && books && money(leftIn(books))}</td>
      </tr>
      {orders.map(order => (
        <Row key={order.number} order={order} />
      ))}
    </tbody>
  )
}

function nothing(): string {
  const { text, state } = query.value
  if (state === 'all') {
    return text === '' ? say('Nobody has ordered yet.') : say('No order has all of this: {text}.', { text })
  }

  const given = { state: stateWords[state], text }
  return text === ''
    ? say('No order is in the state “{state}”.', given)
    : say('No order in the state “{state}” has all of this: {text}.', given)
}

function Row({ order }: { order: OrderDetails }) {
  const { number, createdAt, customer, reference, lines, type, total } = order
  const at = String(number)
  const state = stateOf(order)
  const more = lines.length - linesNamed
  const named = lines.slice(0, linesNamed).map(({ quantity, name }) => `${count(quantity)} ${titleOf(name)}`)
  const what = named.join('; ') + (more > 0 ? ` ${say('and {more} more', { more })}` : '')

  return (
    <tr class={at === route.value.at ? 'open' : ''} onClick={event => openRow(event, at)}>
      <td class="number">
        <Opener at={at}>{number}</Opener>
      </td>
      <td class="time quiet">{clockOf(createdAt)}</td>
      <td class="customer">
        {reference ?? customer ?? <span class="quiet">{isOfLoad(order) ? say('demonstration') : ''}</span>}
      </td>
      <td class="what">{type === 'sell' ? `${say('Back:')} ${what}` : what}</td>
      <td class="state">
        <StatePill order={order} />
      </td>
      <td class={`num total ${state === 'cancelled' || state === 'late' ? 'quiet' : ''}`}>
        {plain(type === 'sell' ? -total : total)}
      </td>
    </tr>
  )
}

async function openTheOnlyOne(): Promise<void> {
  await find({})
  const [first, other] = found.value ?? []
  if (first !== undefined && other === undefined) enter(String(first))
}
