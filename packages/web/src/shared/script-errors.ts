/** Tells the user when the page's script fails. Pages import this early, so that it covers the loading of the rest. */
import { t } from './i18n.ts'

const [scriptUrl = ''] = import.meta.url.split(/[?#]/)

const notice = document.createElement('p')
notice.className = 'script-error'
notice.setAttribute('role', 'alert')
notice.textContent = t('This page isn’t working properly. Reload it, or update your browser.')

/** Extensions and the browsers inside apps add scripts of their own, whose errors don't harm the page. */
function showOwnError(source: unknown): void {
  if (String(source).includes(scriptUrl)) document.body.prepend(notice)
}

addEventListener('error', ({ filename, error }) => error && showOwnError(`${filename} ${error.stack}`))
addEventListener('unhandledrejection', event => {
  // Each page has a notice of its own for an unreachable shop.
  if (event.reason?.name === 'ApiRequestError') event.preventDefault()
  else showOwnError(event.reason?.stack)
})

// The HTML has the same notice, for a script that doesn't start at all.
document.querySelector('.script-error')?.remove()
