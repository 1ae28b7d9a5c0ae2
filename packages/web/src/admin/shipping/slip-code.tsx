/** The barcode that identifies an order on its packing slip. */
import { CODE128 } from 'jsbarcode/bin/barcodes/CODE128/index.js'
import { t } from '../../shared/i18n.ts'

/** A scanner types its code, so the prefix has only letters that common keyboard layouts put on the same keys. */
const prefix = 'ORD'
const slipCodePattern = new RegExp(`^(?:${prefix}|#)([1-9]\\d{0,14})$`, 'i')

/** Code 128 needs a blank margin of ten modules (its narrowest bars) on each side. */
const marginModules = 10
const moduleWidthPx = 1.6
const heightPx = 40

/** Returns the order number in a scanned slip's code, or in a typed `#1066`. Null for any other text. */
export function parseSlipCode(code: string): number | null {
  const digits = slipCodePattern.exec(code.trim())?.[1]
  return digits === undefined ? null : Number(digits)
}

export function SlipBarcode({ number }: { number: number }) {
  const modules = new CODE128(`${prefix}${number}`, {}).encode().data
  const bars = [...modules.matchAll(/1+/g)].map(({ index, 0: { length } }) => `M${index} 0h${length}v1h-${length}z`)
  const width = modules.length + 2 * marginModules

  return (
    <svg
      class="barcode"
      width={width * moduleWidthPx}
      height={heightPx}
      viewBox={`${-marginModules} 0 ${width} 1`}
      preserveAspectRatio="none"
      role="img"
      aria-label={t('Order number barcode')}
    >
      <path d={bars.join('')} />
    </svg>
  )
}
