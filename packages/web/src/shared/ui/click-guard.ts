/** How long a button ignores clicks after it appears under the pointer, in ms. */
const newMs = 600

/** How far the pointer may move and still count as resting, in pixels. A hand moves a little between two quick clicks. */
const restPx = 12

/** Ignores clicks on a button that has just appeared under a resting pointer, such as the second half of a double click. */
export function installClickGuard(): void {
  let [x, y] = [-1, -1]
  let was: Element | null = null
  let lastLabel = ''

  const look = (isMoved: boolean) => {
    const button = document.elementFromPoint(x, y)?.closest('button, .link') ?? null
    const labelWithoutDigits = (button?.ariaLabel ?? button?.textContent ?? '').replaceAll(/\d/g, '')
    const isOther = button !== was || labelWithoutDigits !== lastLabel
    was = button
    lastLabel = labelWithoutDigits
    if (button === null || isMoved || !isOther) return

    button.ariaDisabled = 'true'
    setTimeout(() => {
      button.ariaDisabled = null
    }, newMs)
  }

  const point = (event: PointerEvent) => {
    const isMoved = Math.hypot(event.clientX - x, event.clientY - y) > restPx
    if (isMoved) [x, y] = [event.clientX, event.clientY]
    look(isMoved)
  }

  addEventListener('pointermove', point, true)
  addEventListener('pointerdown', point, true)

  // After DOM changes, checks which button is under the pointer. The check is slow, so it runs at most once per frame.
  let isDrawn = true
  new MutationObserver(() => {
    if (!isDrawn) return

    isDrawn = false
    requestAnimationFrame(() => {
      isDrawn = true
      look(false)
    })
  }).observe(document, { subtree: true, childList: true, characterData: true })

  const stop = (event: Event) => {
    if ((event.target as Element).closest('[aria-disabled=true]') === null) return
    event.preventDefault()
    event.stopImmediatePropagation()
  }

  addEventListener('click', stop, true)
}
