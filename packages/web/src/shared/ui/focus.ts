/** The containers that receive the keyboard focus when a focused button inside them disappears. */
const containerSelector = 'section, aside, form, main'

/** Keeps the focus near a button that is removed or disabled. Browsers would move it to the top of the page. */
export function installFocusRecovery(): void {
  // The most recently focused element, followed by its ancestors.
  let focusPath: readonly HTMLElement[] = []
  addEventListener('focusin', event => {
    focusPath = event.composedPath().filter(target => target instanceof HTMLElement)
  })

  // A click forgets that element, so the focus isn't pulled away from where the user clicked.
  addEventListener('pointerdown', () => {
    focusPath = []
  })

  const restoreFocus = () => {
    const [lastFocused] = focusPath
    if (document.activeElement !== document.body || lastFocused === undefined) return

    if (lastFocused.isConnected) {
      if (!lastFocused.matches(':disabled')) lastFocused.focus({ preventScroll: true })
      return
    }

    const container = focusPath.find(element => element.isConnected && element.matches(containerSelector))
    if (container === undefined) return

    container.tabIndex = -1
    container.focus({ preventScroll: true })
  }

  new MutationObserver(restoreFocus).observe(document, {
    subtree: true,
    childList: true,
    attributeFilter: ['disabled'],
  })
}
