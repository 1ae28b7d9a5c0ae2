import { useLayoutEffect, useRef } from 'preact/hooks'
import { findProductByCode } from '../products/product-search.tsx'

/** Input counts as a barcode scan if it has at least this many characters, typed less than `strokeMs` apart, then Enter. */
const codeLengthMin = 3
const strokeMs = 50

/** Calls `onScan` for each scanned barcode, with the matching product's name, if any. Scans do not end up in input fields. */
export function useBarcodeScanner(onScan: (name: string | undefined, code: string) => void): void {
  const told = useRef(onScan)
  told.current = onScan

  // Not `useEffect`: it would add the key listener only after painting, and so could miss a scan.
  useLayoutEffect(() => {
    let [code, before, lastMs] = ['', '', 0]

    const listen = (event: KeyboardEvent) => {
      const { key, timeStamp, target } = event
      const field = target instanceof HTMLInputElement ? target : null
      const isFast = timeStamp - lastMs < strokeMs
      lastMs = timeStamp

      if (key.length === 1) {
        if (!isFast) [code, before] = ['', field?.value ?? '']
        code += key
      }

      if (key !== 'Enter' || !isFast || code.length < codeLengthMin) return

      const name = findProductByCode(code)
      if (name === undefined && field !== null && field.dataset.field === undefined) return

      event.preventDefault()
      event.stopImmediatePropagation()
      if (field !== null) {
        field.value = before
        field.dispatchEvent(new InputEvent('input', { bubbles: true }))
      }

      told.current(name, code)
      code = ''

      // Fast keystrokes are grouped into one barcode. Resetting the time makes the next keystroke start a new barcode.
      lastMs = 0
    }

    addEventListener('keydown', listen, true)
    return () => removeEventListener('keydown', listen, true)
  }, [])
}
