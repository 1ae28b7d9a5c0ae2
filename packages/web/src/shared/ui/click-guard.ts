/** How long a button ignores clicks after it appears under the pointer. */
const guardDurationMs = 600

/** How far the pointer may drift and still count as resting. A hand moves a little between two quick clicks. */
const maxDriftPx = 12

/** Ignores clicks on a button that just appeared under a resting pointer, such as the second half of a double click. */
export function installClickGuard(): void {
  let pointer = { x: -1, y: -1 }
  let lastButton: Element | null = null
  let lastLabel = ''

  const guardButtonUnderPointer = (hasMoved: boolean) => {
    const button = document.elementFromPoint(pointer.x, pointer.y)?.closest('button, .link') ?? null
    // A count or a price that changes within the label doesn't make it a different button.
    const labelWithoutDigits = (button?.ariaLabel ?? button?.textContent ?? '').replaceAll(/\d/g, '')
    const isNewButton = button !== lastButton || labelWithoutDigits !== lastLabel
    lastButton = button
    lastLabel = labelWithoutDigits
    if (button === null || hasMoved || !isNewButton) return

    button.ariaDisabled = 'true'
    setTimeout(() => {
      button.ariaDisabled = null
    }, guardDurationMs)
  }

  const trackPointer = (event: PointerEvent) => {
    const hasMoved = Math.hypot(event.clientX - pointer.x, event.clientY - pointer.y) > maxDriftPx
    if (hasMoved) pointer = { x: event.clientX, y: event.clientY }
    guardButtonUnderPointer(hasMoved)
  }

  addEventListener('pointermove', trackPointer, true)
  addEventListener('pointerdown', trackPointer, true)

  // A DOM change can put another button under the pointer. The check is slow, so it runs at most once per frame.
  let isCheckScheduled = false
  new MutationObserver(() => {
    if (isCheckScheduled) return

    isCheckScheduled = true
    requestAnimationFrame(() => {
      isCheckScheduled = false
      guardButtonUnderPointer(false)
    })
  }).observe(document, { subtree: true, childList: true, characterData: true })

  const blockGuardedClick = (event: Event) => {
    if ((event.target as Element).closest('[aria-disabled=true]') === null) return
    event.preventDefault()
    event.stopImmediatePropagation()
  }

  addEventListener('click', blockGuardedClick, true)
}
