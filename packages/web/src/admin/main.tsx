import './polyfills.ts'
import '../shared/script-errors.ts'
import { render } from 'preact'
import { installLiveKeyGuard } from '../shared/live-key-guard.ts'
import { installClickGuard } from '../shared/ui/click-guard.ts'
import { installFocusRecovery, keepFocusInView } from '../shared/ui/focus.ts'
import { App } from './app.tsx'
import { watchDefaultView } from './frame/sections.ts'
import { handleFileDrop } from './import/upload.ts'
import { startSaleQueue } from './register/sale-queue.ts'
import { adoptOutboxSale } from './register/sales.ts'
import { resumeOutbox } from './state/outbox.ts'
import { startRouter } from './state/router.ts'
import { followOtherTabs } from './state/session.ts'
import { subscribeToShop } from './state/shop-events.ts'
import { watchStoreInfo } from './state/store-info.ts'
import { restoreSavedLanguage } from './ui/language-select.tsx'
import { handleKeyboardShortcut } from './ui/split-view.tsx'

installLiveKeyGuard()

addEventListener('keydown', handleKeyboardShortcut)
for (const eventType of ['dragover', 'dragleave', 'drop'] as const) addEventListener(eventType, handleFileDrop)

restoreSavedLanguage()
startRouter()
installFocusRecovery()
keepFocusInView()
installClickGuard()
followOtherTabs()
subscribeToShop()
watchStoreInfo()
watchDefaultView()
resumeOutbox(adoptOutboxSale)
startSaleQueue()

render(<App />, document.body)
