import type { Payment } from '@bazaar/contract'
import { paymentSheet } from '@bazaar/products'
import { useEffect } from 'preact/hooks'
import { dayMs, now } from '../clock.ts'
import { today, zone } from '../live.ts'
import { go, linkTo, route } from '../route.ts'
import { say } from '../say.ts'
import { Button, Lines, Top, useFirst } from '../ui/parts.tsx'
import { clockOf, count, dayName, dayOfShop, decimalMark, download, money, monthName, plain } from '../words.ts'
import { type Books, booksOf, leftIn, type Span, useBooks } from './books.ts'
import { counterWays, owedOf } from './order.ts'
import { followOrders, owed, readOwed } from './orders.ts'

/** The hours that the sales chart always shows. Other hours appear only if something was sold in them. */
const usualHours = { from: 6, to: 22 }

const dayAfter = (day: string, days = 1): string => new Date(Date.parse(day) + days * dayMs).toISOString().slice(0, 10)

const sumOf = (payments: readonly Payment[], isMeant: (payment: Payment) => boolean = () => true): number =>
  payments.reduce((sum, payment) => (isMeant(payment) ? sum + payment.amount : sum), 0)

export function DayView() {
  useEffect(() => followOrders(readOwed), [])
  const { at } = route.value
  const yesterday = dayAfter(today.value, -1)
  const day = at === 'yesterday' ? yesterday : /^\d{4}-\d\d-\d\d$/.test(at ?? '') ? (at as string) : today.value
  const month = at === 'month' ? today.value.slice(0, 7) : null
  const last = month === null ? day : today.value
  const span: Span = [month === null ? day : `${month}-01`, last]
  const before: Span = [dayAfter(day, -1), dayAfter(day, -1)]
  useBooks(month === null ? [span, before] : [span], '&payments')

  const books = booksOf(span, '&payments')
  const earlier = month === null ? booksOf(before, '&payments') : null
  const sum = money(books ? leftIn(books) : 0)
  const head = month
    ? say('{money} in {month}.', { money: sum, month: monthName(month) })
    : day === today.value
      ? say('{money} today.', { money: sum })
      : day === yesterday
        ? say('{money} yesterday.', { money: sum })
        : say('{money} on {day}.', { money: sum, day: dayName(day) })

  const payments = books?.payments ?? []
  const file = `${month ?? day}.csv`
  const save = () => download(file, paymentSheet(payments, zone.value, decimalMark))
  const perDay = books && say('{money} a day.', { money: money(leftIn(books) / Number(last.slice(8))) })
  const links = [
    ['today', say('Today'), month === null && day === today.value],
    ['yesterday', say('Yesterday'), month === null && day === yesterday],
    ['month', monthName(today.value.slice(0, 7)), month !== null],
  ] as const

  return (
    <>
      <Top
        head={books === null ? say('Reading the books…') : head}
        why={books && (month ? perDay : compared(books, earlier, day))}
      />
      <div class="row days">
        {links.map(([to, label, isThis]) => (
          <a key={to} class="close" href={linkTo('day', to)} aria-current={isThis ? 'page' : undefined}>
            {label}
          </a>
        ))}
        <input
          type="date"
          aria-label={say('Another day')}
          value={day}
          max={today.value}
          onChange={({ currentTarget: { value } }) => value !== '' && go(linkTo('day', value))}
        />
      </div>
      {books && (
        <div class="split">
          <div>
            <Bars payments={payments} dayBefore={month === null ? (earlier?.payments ?? []) : undefined} />
            <Parts books={books} />
          </div>
          <aside>
            <section class="card">
              <Lines
                rows={[
                  [say('Charged'), money(books.charged)],
                  [say('Refunded'), money(-books.refunded)],
                ]}
                foot={[[say('Left'), money(leftIn(books))]]}
              />
              <Ways payments={payments} />
              <div class="cut">
                <h2>{say('For the bookkeeper')}</h2>
                <p class="note">
                  {say(
                    '{count} lines, one for each payment and refund: time, order, reference, products, extras, amount.',
                    {
                      count: payments.length,
                    },
                  )}{' '}
                  {last === today.value && say('Today is not over yet.')}
                </p>
                <Button class="main" onClick={save} label={say('Save {file}', { file })} />
              </div>
            </section>
            <Owed />
          </aside>
        </div>
      )}
    </>
  )
}

/** Compares the income with the day before. For today, it counts yesterday's income only up to the same time of day. */
function compared(books: Books, before: Books | null, day: string): string {
  if (before === null) return ''

  const isToday = day === today.value
  const clock = clockOf(now.value)
  const then = isToday ? sumOf(before.payments ?? [], ({ at }) => clockOf(at) <= clock) : leftIn(before)
  const more = leftIn(books) - then
  const when = isToday ? say('yesterday at this time') : say('on the day before')
  const difference = { when, money: money(Math.abs(more)) }
  if (Math.abs(more) < 0.005) return say('As much as {when}.', { when })

  return more < 0 ? say('{money} less than {when}.', difference) : say('{money} more than {when}.', difference)
}

function Ways({ payments }: { payments: readonly Payment[] }) {
  const wayOf = ({ payment = '' }: Payment) =>
    counterWays.get(payment) ?? (payment.startsWith('pi_') ? say('In the store') : say('In another way'))
  const ways = Map.groupBy(payments, wayOf)
  if (ways.size < 2) return null

  return <Lines class="cut" rows={Array.from(ways, ([way, those]) => [way, money(sumOf(those))])} />
}

function Owed() {
  const orders = owed.value.toReversed()
  const [shown, more] = useFirst(orders)
  if (orders.length === 0) return null

  return (
    <section class="card">
      <h2>{say('Give back {sum}.', { sum: money(orders.reduce((sum, order) => sum + owedOf(order), 0)) })}</h2>
      <Lines
        rows={shown.map(order => [
          <a href={linkTo('orders', order.number)}>{say('Order {number}', { number: order.number })}</a>,
          money(owedOf(order)),
        ])}
      />
      {more}
    </section>
  )
}

/** A bar chart of income: per hour for a day, or per day for a month. `dayBefore` is undefined for a month. */
function Bars({ payments, dayBefore }: { payments: readonly Payment[]; dayBefore: readonly Payment[] | undefined }) {
  const isMonth = dayBefore === undefined
  const placeOf = ({ at }: Payment) => Number(isMonth ? dayOfShop(at).slice(8) : clockOf(at).slice(0, 2))
  const charged = (list: readonly Payment[], place: number) =>
    sumOf(list, payment => payment.amount > 0 && placeOf(payment) === place)
  const bars = Array.from({ length: isMonth ? Number(today.value.slice(8)) : 24 }, (_, at) => {
    const place = isMonth ? at + 1 : at
    return { place, now: charged(payments, place), earlier: charged(dayBefore ?? [], place) }
  }).filter(
    ({ place, now, earlier }) => isMonth || now + earlier > 0 || (place >= usualHours.from && place <= usualHours.to),
  )

  const most = Math.max(1, ...bars.flatMap(({ now, earlier }) => [now, earlier]))
  const nameOf = (place: number) => (isMonth ? String(place) : `${place}:00`)
  const title = isMonth ? say('Charged by day') : say('Charged by hour')
  return (
    <>
      <ol class="bars" aria-label={title}>
        {bars.map(({ place, now, earlier }) => (
          <li key={place} title={`${nameOf(place)}: ${money(now)}`}>
            {!isMonth && <s style={{ height: `${(earlier / most) * 100}%` }} />}
            <i style={{ height: `${(now / most) * 100}%` }} />
          </li>
        ))}
      </ol>
      <ol class="hours" aria-hidden="true">
        {bars.map(({ place }) => (
          <li key={place}>{place % (isMonth ? 5 : 3) === 0 && nameOf(place)}</li>
        ))}
      </ol>
      <p class="note">
        <span class="swatch">{title}</span> {!isMonth && <span class="swatch before">{say('The day before')}</span>}
      </p>
    </>
  )
}

function Parts({ books: { data, extras, otherExtras } }: { books: Books }) {
  const sold = data.filter(({ total }) => total > 0).sort((one, other) => other.total - one.total)
  const all = otherExtras === 0 ? extras : [...extras, { title: say('All others'), total: otherExtras }]
  const together = (list: readonly { total: number }[]) => money(list.reduce((sum, { total }) => sum + total, 0))
  return (
    <div class="two">
      <section>
        <h2>{say('Products')}</h2>
        <Lines
          rows={sold.map(({ name, title = name, sold, total }) => [title, count(sold), plain(total)])}
          foot={[[say('Together'), '', together(sold)]]}
        />
      </section>
      {extras.length > 0 && (
        <section>
          <h2>{say('Discounts and shipping')}</h2>
          <Lines
            rows={all.map(({ title, total }) => [title, plain(total)])}
            foot={[[say('Together'), together(all)]]}
          />
        </section>
      )}
    </div>
  )
}
