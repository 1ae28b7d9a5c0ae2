import type { Page } from 'playwright-core'

/** Types a code and Enter like a barcode scanner. All keys share a timestamp, so machine load doesn't matter. */
export async function scan(page: Page, code: string): Promise<void> {
  const keys = [...code].flatMap(key => (/[A-Z]/.test(key) ? ['Shift', key] : [key]))

  await page.evaluate(`{
    const timeStamp = { value: performance.now() }
    for (const key of ${JSON.stringify([...keys, 'Enter'])}) {
      const field = document.activeElement
      const event = new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true })
      const isAllowed = field.dispatchEvent(Object.defineProperty(event, 'timeStamp', timeStamp))
      if (!isAllowed || key.length > 1 || !field.matches('input:not([type=checkbox])')) continue

      field.value += key
      field.dispatchEvent(new InputEvent('input', { bubbles: true }))
    }
  }`)
}
