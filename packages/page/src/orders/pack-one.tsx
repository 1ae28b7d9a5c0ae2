import type { OrderDetails } from '@bazaar/contract'
import { useSignalEffect } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { titleOf } from '../live.ts'
import { linkTo } from '../route.ts'
import { say } from '../say.ts'
import { RefusalNote } from '../ui/form.tsx'
import { Banner, Button, Done, Go } from '../ui/parts.tsx'
import { useAction } from '../ui/requests.ts'
import { useScanner } from '../ui/scanner.ts'
import { count } from '../words.ts'
import { endOf } from './change.ts'
import { extrasOf, keptOf, stateOf, stopOf } from './order.ts'
import { orders, readOrder, toPack } from './orders.ts'
import * as packing from './packing.ts'

const { before, begun, changed, done, free, missing, packed } = packing

/** Up to this many units of a product have a checkbox each. If there are more, one checkbox stands for all. */
const ticksMax = 12

/** Up to this many units of a product are scanned one by one. If there are more, one scan counts for all. */
const scannedMax = 100

/** The products to pack for an order. `ticks` holds one checkbox id per unit. */
const ticksOf = (order: OrderDetails) =>
  keptOf(order).map(({ name, units }) => ({
    name,
    units,
    ticks: Array.from({ length: units > scannedMax ? 1 : units }, (_, at) => `${order.number}/${at} ${name}`),
  }))

function leaveUntouched(): void {
  const order = orders.peek().get(begun.peek() ?? 0)
  if (order && ticksOf(order).every(({ ticks }) => !ticks.some(tick => done.peek().has(tick)))) {
    void packing.leave(order)
  }
}

export function PackOne() {
  const order = begun.value === null ? undefined : orders.value.get(begun.value)
  const last = packed.value.at(-1)
  useSignalEffect(() => {
    if (begun.value === null && free.value.length > 0) void packing.takeNext()
    // The current order may have been packed or cancelled meanwhile. A page reload then does not load it with the others.
    else if (begun.value !== null && !orders.value.has(begun.value)) void readOrder(begun.value)
  })
  useEffect(() => leaveUntouched, [])

  const undo = async () => {
    await packing.mark(packed.value, false)
    begun.value = last ?? null
  }

  return (
    <div class="one">
      <div class="row between quiet">
        <span>{say('{count} orders to pack', { count: toPack.value.length })}</span>
        <Go class="close" to={linkTo('pack', 'all')} label={say('All')} />
      </div>
      <Unmarked />
      {last !== undefined && <Done onUndo={undo}>{say('Order {number} is packed.', { number: last })}</Done>}
      {order && <Packing key={order.number} order={order} />}
      {!order && free.value.length === 0 && (
        <>
          <h1>{missing.value.size > 0 ? say('The rest has to wait.') : say('Others pack the rest.')}</h1>
          <Missing />
        </>
      )}
    </div>
  )
}

export const Missing = () =>
  [...missing.value].map(name => {
    const found = <Button class="bare" onClick={() => packing.findAgain(name)} label={say('It is there again')} />
    return <Banner key={name} head={say('{product} is missing.', { product: titleOf(name) })} more={found} />
  })

export function LeftOut({ order }: { order: OrderDetails }) {
  const back = order.lines.filter(({ returned }) => returned > 0)
  const warnings = [
    stopOf(order),
    ...back.map(({ name, returned }) =>
      say('Leave out {units} {product}.', { units: count(returned), product: titleOf(name) }),
    ),
    ...packing.lacks(order).map(name => say('{product} is missing.', { product: titleOf(name) })),
  ]

  return warnings.filter(Boolean).map(warning => (
    <span key={warning} class="tell">
      {warning}
    </span>
  ))
}

export function Unmarked() {
  const given = { count: changed.value.length, numbers: changed.value.join(', ') }
  const head = say('{count} orders were not marked: {numbers}.', given)
  return given.count > 0 && <Banner isAlert head={head} more={say('Look at them again.')} />
}

function Packing({ order }: { order: OrderDetails }) {
  const { number, reference, data = {} } = order
  const { run, isBusy, refusal } = useAction()
  const [wrong, setWrong] = useState('')
  const lines = ticksOf(order)
  const left = lines.flatMap(({ ticks }) => ticks).filter(tick => !done.value.has(tick)).length
  const other = packing.packerOf(order)
  const isOver = stateOf(order) !== 'paid' || other !== undefined

  const tick = (ticks: readonly string[], isOn: boolean) => {
    setWrong('')
    done.value = ticks.reduce((all, tick) => packing.ticked(all, tick, isOn), done.value)
    void run(() => packing.giveSign(order))
  }

  useScanner((name, code) => {
    const line = lines.find(line => line.name === name)
    const next = line?.ticks.find(tick => !done.value.has(tick))
    if (isOver) return
    if (next !== undefined) return tick([next], true)

    const product = name === undefined ? code : titleOf(name)
    setWrong(
      line === undefined
        ? say('{product} does not belong in order {number}.', { product, number })
        : say('Enough of {product}: put this one back.', { product }),
    )
  })

  const finish = async () => {
    await packing.mark([number], true)
    if (changed.peek().length === 0) packing.toNextOrder()
  }

  const head = (
    <>
      <h1>{say('Order {number}', { number })}</h1>
      {reference && <p class="quiet">{reference}</p>}
      <p class="quiet">{extrasOf(order)}</p>
    </>
  )
  if (isOver) {
    return (
      <>
        {head}
        <p class="tell large">
          {other === undefined ? endOf(order) : say('{name} has gone on with this order.', { name: other })}
        </p>
        <div class="row next">
          <Button class="main" onClick={packing.toNextOrder} label={say('Next order')} />
        </div>
      </>
    )
  }

  return (
    <>
      {head}
      {before.value && (
        <p class="tell">
          {say('{name} began with this order. Look for what is packed already.', { name: before.value })}
        </p>
      )}
      {data.note && <p class="tell large">{data.note}</p>}
      <LeftOut order={order} />
      <RefusalNote refusal={refusal} />
      {wrong && (
        <p class="tell large" role="alert">
          {wrong}
        </p>
      )}
      <ul>
        {lines.map(({ name, units, ticks }) => (
          <li key={name}>
            <p class="row between">
              <b class="large">
                {units > 1 && `${count(units)} × `}
                {titleOf(name)}
              </b>
              <Button
                class="bare"
                disabled={isBusy}
                aria-label={say('{product} is missing', { product: titleOf(name) })}
                onClick={() => run(() => packing.miss(order, name))}
                label={say('Missing')}
              />
            </p>
            {titleOf(name) !== name && <small>{name}</small>}
            <div class="row ticks">
              {(ticks.length > ticksMax ? [ticks] : ticks.map(tick => [tick])).map((those, at, all) => (
                <input
                  key={at}
                  type="checkbox"
                  aria-label={say('{product}, {at} of {all}', { product: titleOf(name), at: at + 1, all: all.length })}
                  checked={those.every(tick => done.value.has(tick))}
                  onChange={event => tick(those, event.currentTarget.checked)}
                />
              ))}
            </div>
          </li>
        ))}
      </ul>
      <div class="row next">
        <Button disabled={isBusy} onClick={() => run(() => packing.putOff(order))} label={say('Later')} />
        <Button class="main" disabled={left > 0 || isBusy} onClick={() => run(finish)}>
          {left > 0 ? say('{count} units to tick', { count: left }) : say('Packed, next order')}
        </Button>
      </div>
    </>
  )
}
