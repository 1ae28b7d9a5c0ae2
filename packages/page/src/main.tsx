import { render } from 'preact'
import { ShopRefusal } from './api.ts'
import { App } from './app.tsx'
import { followShop } from './live.ts'
import { resumeOutbox } from './outbox.ts'
import { handleDrop } from './products/start-view.tsx'
import { followRoute } from './route.ts'
import { keepFocus } from './ui/focus.ts'
import { guardClicks } from './ui/hand.ts'
import { keepLanguage } from './ui/language.tsx'
import { handleKey } from './ui/work.tsx'

// Keeps failed API requests out of the browser's console. The page has its own notice for an unreachable shop.
addEventListener('unhandledrejection', event => {
  if (event.reason instanceof ShopRefusal) event.preventDefault()
})

addEventListener('keydown', handleKey)
for (const kind of ['dragover', 'dragleave', 'drop'] as const) addEventListener(kind, handleDrop)
keepLanguage()
followRoute()
keepFocus()
guardClicks()
followShop()
resumeOutbox()
render(<App />, document.body)
