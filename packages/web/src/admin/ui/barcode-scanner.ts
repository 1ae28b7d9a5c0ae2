import { useLayoutEffect, useRef } from 'preact/hooks'
import { findProductByCode } from './product-codes.ts'

// A scanner acts as a keyboard that types very fast and then presses Enter.
const minCodeLength = 3
const maxKeystrokeGapMs = 50

/** Calls `onScan` for each scanned barcode, with the matching product's name, if any. Keeps scans out of inputs. */
export function useBarcodeScanner(onScan: (name: string | undefined, code: string) => void): void {
  const onScanRef = useRef(onScan)
  onScanRef.current = onScan

  // `useEffect` would add the listener only after painting, so it could miss a scan.
  useLayoutEffect(() => {
    let code = ''
    let valueBeforeScan = ''
    let lastKeystrokeMs = 0

    const handleKeyDown = (event: KeyboardEvent) => {
      const { key, timeStamp, target } = event

      // The Shift before a code's first capital letter would make that letter look like part of an earlier code.
      if (key === 'Shift') return

      const input = target instanceof HTMLInputElement && target.type !== 'checkbox' ? target : null
      const isFast = timeStamp - lastKeystrokeMs < maxKeystrokeGapMs
      lastKeystrokeMs = timeStamp

      if (key.length === 1) {
        if (!isFast) {
          code = ''
          valueBeforeScan = input?.value ?? ''
        }
        code += key
      }

      if (key !== 'Enter' || !isFast || code.length < minCodeLength) return

      // An unknown code may be meant for the focused input, unless that input is a number field (`data-field`).
      const name = findProductByCode(code)
      if (name === undefined && input !== null && input.dataset.field === undefined) return

      event.preventDefault()
      event.stopImmediatePropagation()
      if (input !== null) {
        input.value = valueBeforeScan
        input.dispatchEvent(new InputEvent('input', { bubbles: true }))
      }

      onScanRef.current(name, code)
      code = ''

      // Make the next keystroke start a new barcode, however soon it arrives.
      lastKeystrokeMs = 0
    }

    addEventListener('keydown', handleKeyDown, true)
    return () => removeEventListener('keydown', handleKeyDown, true)
  }, [])
}
