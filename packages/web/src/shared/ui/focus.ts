/** The containers that get the keyboard focus when a focused button inside them disappears */
const places = 'section, aside, form, main'

/** Keeps the focus near a button that goes away or is disabled. The browser would move the focus to the top of the page. */
export function installFocusRecovery(): void {
  /** The element that had the focus last, and then its ancestors */
  let path: readonly HTMLElement[] = []
  addEventListener('focusin', event => {
    path = event.composedPath().filter(each => each instanceof HTMLElement)
  })

  // A click clears the remembered element, so that the focus is not pulled back from where the user clicked.
  addEventListener('pointerdown', () => {
    path = []
  })

  const look = () => {
    const [last] = path
    if (document.activeElement !== document.body || last === undefined) return
    if (last.isConnected) {
      if (!last.matches(':disabled')) last.focus({ preventScroll: true })
      return
    }

    const place = path.find(element => element.isConnected && element.matches(places))
    if (place === undefined) return

    place.tabIndex = -1
    place.focus({ preventScroll: true })
  }

  new MutationObserver(look).observe(document, { subtree: true, childList: true, attributeFilter: ['disabled'] })
}
