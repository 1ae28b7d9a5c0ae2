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
import {
  activeOrderNumber,
  advanceToNextOrder,
  checkedUnits,
  claimNextOrder,
  conflictingOrderNumbers,
  getMissingProducts,
  getOtherPacker,
  markProductFound,
  missingProducts,
  packableOrders,
  postponeOrder,
  previousPacker,
  recentlyShipped,
  releaseOrderClaim,
  renewOrderClaim,
  reportMissingProduct,
  setOrdersShipped,
  toggleInSet,
} from './packing.ts'

/** Up to this many units of a product get a checkbox each. Beyond that, one checkbox covers them all. */
const maxCheckboxes = 12

/** Up to this many units of a product are scanned one by one. Beyond that, one scan covers them all. */
const maxScansPerLine = 100

/** A product to pack. `unitIds` has one entry for each unit that must be checked off. */
type PackingLine = { name: string; units: number; unitIds: readonly string[] }

const getPackingLines = (order: OrderDetails): PackingLine[] =>
  getUnreturnedLines(order).map(({ name, units }) => ({
    name,
    units,
    unitIds: Array.from(
      { length: units > maxScansPerLine ? 1 : units },
      (_, index) => `${order.number}/${index} ${name}`,
    ),
  }))

/** Releases the current order to other packers, unless this packer has already checked off part of it. */
function releaseIfNotStarted(): void {
  const order = cachedOrders.peek().get(activeOrderNumber.peek() ?? 0)
  if (order === undefined) return

  const unitIds = getPackingLines(order).flatMap(line => line.unitIds)
  const hasStarted = unitIds.some(id => checkedUnits.peek().has(id))
  if (!hasStarted) void releaseOrderClaim(order)
}

/** Walks a packer through the orders, one at a time. */
export function GuidedPacking() {
  const order = activeOrderNumber.value === null ? undefined : cachedOrders.value.get(activeOrderNumber.value)
  const lastShipped = recentlyShipped.value.at(-1)

  useSignalEffect(() => {
    const number = activeOrderNumber.value
    if (number === null) {
      if (packableOrders.value.length > 0) void claimNextOrder()
    } else if (!cachedOrders.value.has(number)) {
      // After a reload, an order that has since been shipped or canceled doesn't load with the others.
      void loadOrder(number)
    }
  })
  useEffect(() => releaseIfNotStarted, [])

  const undo = async () => {
    await setOrdersShipped(recentlyShipped.value, false)
    activeOrderNumber.value = lastShipped ?? null
  }

  return (
    <div class="one">
      <div class="row between quiet">
        <span>{t('{count} orders to pack', { count: ordersToShip.value.length })}</span>
        <Link class="close" to={buildHref('pack', 'all')} label={t('All')} />
      </div>
      <ShipConflictBanner />
      {lastShipped !== undefined && (
        <UndoBanner onUndo={undo}>{t('Order {number} is packed.', { number: lastShipped })}</UndoBanner>
      )}
      {order && <PackingChecklist key={order.number} order={order} />}
      {!order && packableOrders.value.length === 0 && (
        <>
          <h1>{missingProducts.value.size > 0 ? t('The rest has to wait.') : t('Others pack the rest.')}</h1>
          <MissingProductBanners />
        </>
      )}
    </div>
  )
}

export const MissingProductBanners = () =>
  [...missingProducts.value].map(name => {
    const foundButton = <Button class="bare" onClick={() => markProductFound(name)} label={t('It is there again')} />
    return (
      <Banner key={name} title={t('{product} is missing.', { product: getProductTitle(name) })} detail={foundButton} />
    )
  })

export function PackingWarnings({ order }: { order: OrderDetails }) {
  const returnedLines = order.lines.filter(({ returned }) => returned > 0)
  const warnings = [
    getDoNotShipWarning(order),
    ...returnedLines.map(({ name, returned }) =>
      t('Leave out {units} {product}.', { units: formatInteger(returned), product: getProductTitle(name) }),
    ),
    ...getMissingProducts(order).map(name => t('{product} is missing.', { product: getProductTitle(name) })),
  ]

  return warnings.filter(Boolean).map(warning => (
    <span key={warning} class="tell">
      {warning}
    </span>
  ))
}

export function ShipConflictBanner() {
  const conflicts = { count: conflictingOrderNumbers.value.length, numbers: conflictingOrderNumbers.value.join(', ') }
  const title = t('{count} orders were not marked: {numbers}.', conflicts)
  return conflicts.count > 0 && <Banner isAlert title={title} detail={t('Look at them again.')} />
}

function PackingChecklist({ order }: { order: OrderDetails }) {
  const { number, reference, data = {} } = order
  const { run, isBusy, error } = useAction()
  const [scanError, setScanError] = useState('')
  const lines = getPackingLines(order)
  const uncheckedCount = lines.flatMap(line => line.unitIds).filter(id => !checkedUnits.value.has(id)).length
  const otherPacker = getOtherPacker(order)
  const isUnavailable = getDisplayStatus(order) !== 'paid' || otherPacker !== undefined

  const setChecked = (unitIds: readonly string[], isChecked: boolean) => {
    setScanError('')
    checkedUnits.value = unitIds.reduce((checked, id) => toggleInSet(checked, id, isChecked), checkedUnits.value)
    void run(() => renewOrderClaim(order))
  }

  useBarcodeScanner((name, code) => {
    if (isUnavailable) return

    const line = lines.find(line => line.name === name)
    const nextUnitId = line?.unitIds.find(id => !checkedUnits.value.has(id))
    if (nextUnitId !== undefined) return setChecked([nextUnitId], true)

    const product = name === undefined ? code : getProductTitle(name)
    setScanError(
      line === undefined
        ? t('{product} does not belong in order {number}.', { product, number })
        : t('Enough of {product}: put this one back.', { product }),
    )
  })

  const finish = async () => {
    await setOrdersShipped([number], true)
    if (conflictingOrderNumbers.peek().length === 0) advanceToNextOrder()
  }

  const header = (
    <>
      <h1>{t('Order {number}', { number })}</h1>
      {reference && <p class="quiet">{reference}</p>}
      <p class="quiet">{formatAdjustmentTitles(order)}</p>
    </>
  )
  if (isUnavailable) {
    return (
      <>
        {header}
        <p class="tell large">
          {otherPacker === undefined
            ? describeClosedOrder(order)
            : t('{name} has gone on with this order.', { name: otherPacker })}
        </p>
        <div class="row next">
          <Button class="main" onClick={advanceToNextOrder} label={t('Next order')} />
        </div>
      </>
    )
  }

  return (
    <>
      {header}
      {previousPacker.value && (
        <p class="tell">
          {t('{name} began with this order. Look for what is packed already.', { name: previousPacker.value })}
        </p>
      )}
      {data.note && <p class="tell large">{data.note}</p>}
      <PackingWarnings order={order} />
      <ErrorAlert error={error} />
      {scanError && (
        <p class="tell large" role="alert">
          {scanError}
        </p>
      )}
      <ul>
        {lines.map(({ name, units, unitIds }) => (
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
                onClick={() => run(() => reportMissingProduct(order, name))}
                label={t('Missing')}
              />
            </p>
            {getProductTitle(name) !== name && <small>{name}</small>}
            <UnitCheckboxes name={name} unitIds={unitIds} onChange={setChecked} />
          </li>
        ))}
      </ul>
      <div class="row next">
        <Button disabled={isBusy} onClick={() => run(() => postponeOrder(order))} label={t('Later')} />
        <Button class="main" disabled={uncheckedCount > 0 || isBusy} onClick={() => run(finish)}>
          {uncheckedCount > 0 ? t('{count} units to tick', { count: uncheckedCount }) : t('Packed, next order')}
        </Button>
      </div>
    </>
  )
}

interface UnitCheckboxesProps extends Pick<PackingLine, 'name' | 'unitIds'> {
  onChange: (unitIds: readonly string[], isChecked: boolean) => void
}

function UnitCheckboxes({ name, unitIds, onChange }: UnitCheckboxesProps) {
  const product = getProductTitle(name)
  const groups = unitIds.length > maxCheckboxes ? [unitIds] : unitIds.map(id => [id])

  return (
    <div class="row ticks">
      {groups.map((group, index) => (
        <input
          key={index}
          type="checkbox"
          aria-label={t('{product}, {at} of {all}', { product, at: index + 1, all: groups.length })}
          checked={group.every(id => checkedUnits.value.has(id))}
          onChange={event => onChange(group, event.currentTarget.checked)}
        />
      ))}
    </div>
  )
}
