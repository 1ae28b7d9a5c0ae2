import type { OrderDetails } from '@bazaar/contract'
import { useSignalEffect } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Banner, Button, Link, UndoBanner } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger } from '../format.ts'
import { cachedOrders, loadOrder, ordersToShip } from '../orders/order-cache.ts'
import {
  formatAdjustmentTitles,
  getDisplayStatus,
  getDoNotShipWarning,
  getUnreturnedLines,
} from '../orders/order-helpers.ts'
import { describeClosedOrder } from '../orders/order-updates.ts'
import { buildHref } from '../router.ts'
import { getProductTitle } from '../shop-state.ts'
import { useBarcodeScanner } from '../ui/barcode-scanner.ts'
import { ErrorAlert } from '../ui/form.tsx'
import * as packing from './packing.ts'

const {
  previousPacker: before,
  activeOrderNumber: begun,
  conflictingOrderNumbers: changed,
  checkedUnits: done,
  packableOrders: free,
  missingProducts: missing,
  recentlyShipped: packed,
} = packing

/** Up to this many units of a product have a checkbox each. If there are more, one checkbox stands for all. */
const ticksMax = 12

/** Up to this many units of a product are scanned one by one. If there are more, one scan counts for all. */
const scannedMax = 100

/** The products to pack for an order. `ticks` holds one checkbox id per unit. */
const ticksOf = (order: OrderDetails) =>
  getUnreturnedLines(order).map(({ name, units }) => ({
    name,
    units,
    ticks: Array.from({ length: units > scannedMax ? 1 : units }, (_, at) => `${order.number}/${at} ${name}`),
  }))

function leaveUntouched(): void {
  const order = cachedOrders.peek().get(begun.peek() ?? 0)
  if (order && ticksOf(order).every(({ ticks }) => !ticks.some(tick => done.peek().has(tick)))) {
    void packing.releaseOrderClaim(order)
  }
}

export function GuidedPacking() {
  const order = begun.value === null ? undefined : cachedOrders.value.get(begun.value)
  const last = packed.value.at(-1)
  useSignalEffect(() => {
    if (begun.value === null && free.value.length > 0) void packing.claimNextOrder()
    // The current order may have been packed or cancelled meanwhile. A page reload then does not load it with the others.
    else if (begun.value !== null && !cachedOrders.value.has(begun.value)) void loadOrder(begun.value)
  })
  useEffect(() => leaveUntouched, [])

  const undo = async () => {
    await packing.setOrdersShipped(packed.value, false)
    begun.value = last ?? null
  }

  return (
    <div class="one">
      <div class="row between quiet">
        <span>{t('{count} orders to pack', { count: ordersToShip.value.length })}</span>
        <Link class="close" to={buildHref('pack', 'all')} label={t('All')} />
      </div>
      <ShipConflictBanner />
      {last !== undefined && <UndoBanner onUndo={undo}>{t('Order {number} is packed.', { number: last })}</UndoBanner>}
      {order && <Packing key={order.number} order={order} />}
      {!order && free.value.length === 0 && (
        <>
          <h1>{missing.value.size > 0 ? t('The rest has to wait.') : t('Others pack the rest.')}</h1>
          <MissingProductBanners />
        </>
      )}
    </div>
  )
}

export const MissingProductBanners = () =>
  [...missing.value].map(name => {
    const found = <Button class="bare" onClick={() => packing.markProductFound(name)} label={t('It is there again')} />
    return <Banner key={name} head={t('{product} is missing.', { product: getProductTitle(name) })} more={found} />
  })

export function PackingWarnings({ order }: { order: OrderDetails }) {
  const back = order.lines.filter(({ returned }) => returned > 0)
  const warnings = [
    getDoNotShipWarning(order),
    ...back.map(({ name, returned }) =>
      t('Leave out {units} {product}.', { units: formatInteger(returned), product: getProductTitle(name) }),
    ),
    ...packing.getMissingProducts(order).map(name => t('{product} is missing.', { product: getProductTitle(name) })),
  ]

  return warnings.filter(Boolean).map(warning => (
    <span key={warning} class="tell">
      {warning}
    </span>
  ))
}

export function ShipConflictBanner() {
  const given = { count: changed.value.length, numbers: changed.value.join(', ') }
  const head = t('{count} orders were not marked: {numbers}.', given)
  return given.count > 0 && <Banner isAlert head={head} more={t('Look at them again.')} />
}

function Packing({ order }: { order: OrderDetails }) {
  const { number, reference, data = {} } = order
  const { run, isBusy, error: refusal } = useAction()
  const [wrong, setWrong] = useState('')
  const lines = ticksOf(order)
  const left = lines.flatMap(({ ticks }) => ticks).filter(tick => !done.value.has(tick)).length
  const other = packing.getOtherPacker(order)
  const isOver = getDisplayStatus(order) !== 'paid' || other !== undefined

  const tick = (ticks: readonly string[], isOn: boolean) => {
    setWrong('')
    done.value = ticks.reduce((all, tick) => packing.toggleInSet(all, tick, isOn), done.value)
    void run(() => packing.renewOrderClaim(order))
  }

  useBarcodeScanner((name, code) => {
    const line = lines.find(line => line.name === name)
    const next = line?.ticks.find(tick => !done.value.has(tick))
    if (isOver) return
    if (next !== undefined) return tick([next], true)

    const product = name === undefined ? code : getProductTitle(name)
    setWrong(
      line === undefined
        ? t('{product} does not belong in order {number}.', { product, number })
        : t('Enough of {product}: put this one back.', { product }),
    )
  })

  const finish = async () => {
    await packing.setOrdersShipped([number], true)
    if (changed.peek().length === 0) packing.advanceToNextOrder()
  }

  const head = (
    <>
      <h1>{t('Order {number}', { number })}</h1>
      {reference && <p class="quiet">{reference}</p>}
      <p class="quiet">{formatAdjustmentTitles(order)}</p>
    </>
  )
  if (isOver) {
    return (
      <>
        {head}
        <p class="tell large">
          {other === undefined ? describeClosedOrder(order) : t('{name} has gone on with this order.', { name: other })}
        </p>
        <div class="row next">
          <Button class="main" onClick={packing.advanceToNextOrder} label={t('Next order')} />
        </div>
      </>
    )
  }

  return (
    <>
      {head}
      {before.value && (
        <p class="tell">
          {t('{name} began with this order. Look for what is packed already.', { name: before.value })}
        </p>
      )}
      {data.note && <p class="tell large">{data.note}</p>}
      <PackingWarnings order={order} />
      <ErrorAlert error={refusal} />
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
                {units > 1 && `${formatInteger(units)} × `}
                {getProductTitle(name)}
              </b>
              <Button
                class="bare"
                disabled={isBusy}
                aria-label={t('{product} is missing', { product: getProductTitle(name) })}
                onClick={() => run(() => packing.reportMissingProduct(order, name))}
                label={t('Missing')}
              />
            </p>
            {getProductTitle(name) !== name && <small>{name}</small>}
            <div class="row ticks">
              {(ticks.length > ticksMax ? [ticks] : ticks.map(tick => [tick])).map((those, at, all) => (
                <input
                  key={at}
                  type="checkbox"
                  aria-label={t('{product}, {at} of {all}', {
                    product: getProductTitle(name),
                    at: at + 1,
                    all: all.length,
                  })}
                  checked={those.every(tick => done.value.has(tick))}
                  onChange={event => tick(those, event.currentTarget.checked)}
                />
              ))}
            </div>
          </li>
        ))}
      </ul>
      <div class="row next">
        <Button disabled={isBusy} onClick={() => run(() => packing.postponeOrder(order))} label={t('Later')} />
        <Button class="main" disabled={left > 0 || isBusy} onClick={() => run(finish)}>
          {left > 0 ? t('{count} units to tick', { count: left }) : t('Packed, next order')}
        </Button>
      </div>
    </>
  )
}
