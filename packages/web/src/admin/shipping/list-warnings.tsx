import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { ShortageNotices } from '../orders/components/shortage-notices.tsx'
import { Button } from '../ui/button.tsx'
import { SkippedOrdersNotice } from './notices.tsx'
import { OutdatedLabelsNotice } from './outdated-labels.tsx'
import { OutdatedSlipsNotice } from './outdated-slips.tsx'
import { skippedOrderMessages } from './shipments.ts'

/**
 * A warning can arrive at any moment. It goes below the list, where it neither covers an order nor pushes one from
 * under the pointer. A button above the list leads there.
 */
export function ListWithWarnings({ children }: { children: ComponentChildren }) {
  const warnings = useRef<HTMLDivElement>(null)
  const showWarnings = () => warnings.current?.scrollIntoView({ block: 'nearest' })

  // If the user's own action skips an order, they must see that even in a long list.
  const skipped = skippedOrderMessages.value
  const skippedBeforeOpening = useRef(skipped).current
  useEffect(() => {
    if (skipped.length > 0 && skipped !== skippedBeforeOpening) showWarnings()
  }, [skipped])

  return (
    <>
      <div class="show-warnings">
        <Button onClick={showWarnings} label={t('Show warnings')} />
      </div>
      {children}
      <div ref={warnings} class="stack ship-notices">
        <SkippedOrdersNotice />
        <OutdatedSlipsNotice />
        <OutdatedLabelsNotice />
        <ShortageNotices />
      </div>
    </>
  )
}
