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

/** Browsers don't scroll to a focused control that is behind a sticky bar, because they count it as visible. */
export function keepFocusInView(): void {
  const reveal = () => {
    const control = document.querySelector(':focus-visible:not([tabindex="-1"])')
    if (control === null) return

    const { left, width, top, bottom } = control.getBoundingClientRect()
    const isCoveredAt = (y: number) => !control.parentElement?.contains(document.elementFromPoint(left + width / 2, y))
    if (isCoveredAt(top + 1) || isCoveredAt(bottom - 1)) control.scrollIntoView({ block: 'center' })
  }

  addEventListener('keydown', ({ key }) => key === 'Tab' && requestAnimationFrame(reveal))
}
