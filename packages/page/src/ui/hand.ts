/** After appearing under the pointer, a button ignores clicks for this many ms: they were probably aimed at its predecessor. */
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
    // A button with a changed label counts as new and is briefly disabled. Digits are ignored, so a counter may change freely.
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
    // Updates the position only after a move beyond `restPx`, so that a slow drift also adds up to a move.
    if (isMoved) [x, y] = [event.clientX, event.clientY]
    look(isMoved)
  }
  addEventListener('pointermove', point, true)
  addEventListener('pointerdown', point, true)
  // A DOM change may put a new button under the pointer. Checking for that is slow, so it happens at most once per frame.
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
