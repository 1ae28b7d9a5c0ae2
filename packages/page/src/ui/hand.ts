/** How long a button that appears under the pointer ignores clicks, which were meant for the button it replaced. */
const newMs = 600
/** How far the pointer may move and still count as resting, in pixels. A hand moves a little between two quick clicks. */
const restPx = 12

/** Ignores clicks on a button that has just appeared under a resting pointer, such as the second half of a double click. */
export function guardClicks(): void {
  let [x, y] = [-1, -1]
  let was: Element | null = null
  let said = ''
  const look = (isMoved: boolean) => {
    const button = document.elementFromPoint(x, y)?.closest('button, .link') ?? null
    // Compares labels without their digits, because a button is still the same if only a number on it changes.
    const says = (button?.ariaLabel ?? button?.textContent ?? '').replaceAll(/\d/g, '')
    const isOther = button !== was || says !== said
    was = button
    said = says
    if (button === null || isMoved || !isOther) return
    button.ariaDisabled = 'true'
    setTimeout(() => {
      button.ariaDisabled = null
    }, newMs)
  }
  const point = (event: PointerEvent) => {
    const isMoved = Math.hypot(event.clientX - x, event.clientY - y) > restPx
    // Small moves do not update the stored position, so that they can add up to a real move.
    if (isMoved) [x, y] = [event.clientX, event.clientY]
    look(isMoved)
  }
  addEventListener('pointermove', point, true)
  addEventListener('pointerdown', point, true)
  // Checks the button under the pointer at most once per frame, because each check is as slow as a redraw.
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
