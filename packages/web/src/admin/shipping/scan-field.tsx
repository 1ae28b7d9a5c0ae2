import { isUnopenedCart } from '@bazaar/contract/log/original-numbers'
import { describeObstacle, isForPickup } from '@bazaar/products'
import { signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { cachedOrders, loadOrder } from '../orders/model/order-cache.ts'
import { acceptScannedLabel } from '../orders/model/tracking-drafts.ts'
import { getProductTitle } from '../state/product-state.ts'
import { useBarcodeScanner } from '../ui/barcode-scanner.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import { SearchField } from '../ui/fields.tsx'
import { findProductByCode } from '../ui/product-codes.ts'
import { setSelected } from './selection.ts'
import { parseSlipCode } from './slip-code.tsx'

/** Typed text filters the list after this pause. A scanner finishes sooner, so its codes never do. */
const searchDelayMs = 200

/** The order whose packing slip was scanned last, until its label is scanned. */
export const scannedOrderNumber = signal<number | null>(null)

type ScanResult = { message: string; isProblem?: boolean }

/** Takes scans wherever the focus is. Text that is typed into the field searches the list instead. */
export function ScanField({ onSearch }: { onSearch: (query: string) => void }) {
  const [text, setText] = useState('')
  const [result, setResult] = useState<ScanResult | null>(null)

  useEffect(() => {
    const timer = setTimeout(() => onSearch(text), searchDelayMs)
    return () => clearTimeout(timer)
  }, [text])
  useEffect(() => forgetScannedOrder, [])

  const handleScan = async (code: string) => {
    const orderNumber = parseSlipCode(code)
    setResult(orderNumber === null ? scanLabel(code) : await scanSlip(orderNumber))
  }
  useBarcodeScanner((_product, code) => void handleScan(code))

  // Some scanners, such as a phone's, insert the whole code at once. A person can also type `#1066`.
  const submitTypedCode = (event: KeyboardEvent) => {
    const code = (event.currentTarget as HTMLInputElement).value.trim()
    const isCode = parseSlipCode(code) !== null || (scannedOrderNumber.peek() !== null && /\d{6}/.test(code))
    if (event.key !== 'Enter' || !isCode) return

    setText('')
    void handleScan(code)
  }

  return (
    <div class="scan">
      <SearchField
        icon="scan"
        label={t('Scan a packing slip, then its label')}
        placeholder={t('Search, or scan a packing slip')}
        data-field="scan"
        value={text}
        onValueChange={setText}
        onKeyDown={submitTypedCode}
      />
      <small class={result?.isProblem ? 'due' : undefined} role="status">
        {result?.message}
      </small>
    </div>
  )
}

function forgetScannedOrder(): void {
  scannedOrderNumber.value = null
}

async function scanSlip(orderNumber: number): Promise<ScanResult> {
  // If this slip is rejected, its label must not go to the order that was scanned before.
  forgetScannedOrder()
  if (document.activeElement?.matches('[data-order]')) (document.activeElement as HTMLElement).blur()

  // A slip from before a restore may have an order's original number, which the server resolves.
  let order = cachedOrders.peek().get(orderNumber)
  const error = await catchApiError(async () => {
    if (order === undefined || isUnopenedCart(order)) order = await loadOrder(orderNumber)
  })
  if (order === undefined) return { message: error ? getErrorMessages(error).join(' ') : '', isProblem: true }

  const number = String(order.number)
  const pickupMessage = isForPickup(order) ? t('Order #{number} is for pickup.', { number }) : null
  const obstacle = describeObstacle(order) ?? pickupMessage
  if (obstacle !== null) return { message: obstacle, isProblem: true }

  setSelected([order.number], true)
  scannedOrderNumber.value = order.number
  return { message: t('Order #{number} is selected. Now scan its label.', { number }) }
}

function scanLabel(code: string): ScanResult {
  const product = findProductByCode(code)
  if (product !== undefined) {
    const message = t('That’s the barcode of {product}, not a label.', { product: getProductTitle(product) })
    return { message, isProblem: true }
  }

  // Clicking into an order's tracking field chooses that order, just as scanning its slip does.
  const focusedField = document.activeElement as HTMLElement | null
  const orderNumber = Number(focusedField?.dataset.order) || scannedOrderNumber.peek()
  if (orderNumber === null) return { message: t('Scan the packing slip first, then its label.'), isProblem: true }

  const problem = acceptScannedLabel(orderNumber, code)
  if (problem !== null) return { message: problem, isProblem: true }

  // A second label must not replace this one just because its slip was skipped.
  forgetScannedOrder()
  if (focusedField?.dataset.order !== undefined) focusedField.blur()
  setSelected([orderNumber], true)
  return { message: t('Tracking number added to order #{number}.', { number: String(orderNumber) }) }
}
