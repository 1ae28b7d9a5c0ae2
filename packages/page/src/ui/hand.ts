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
    // The stored position changes only on a real move. That way, many tiny moves eventually add up to a real one.
    if (isMoved) [x, y] = [event.clientX, event.clientY]
    look(isMoved)
  }
  addEventListener('pointermove', point, true)
  addEventListener('pointerdown', point, true)
  // After the page changes, checks whether a new button is under the pointer. This is slow, so it runs once per frame at most.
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
