import { useEffect, useState } from 'preact/hooks'
import { printPage } from '../../shared/event-stream.ts'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { areProductsLoaded } from '../state/product-state.ts'
import { storeInfo } from '../state/store-info.ts'
import { Button } from '../ui/button.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { EmptyState, PageHeader } from '../ui/layout.tsx'

export interface PrintPageProps extends Slots<'notices' | 'children'> {
  title: string
  isEmpty: boolean
  backHref: string
  /** Rereads the orders. A corrected address causes no order event, so the cached one may be out of date. */
  load: () => Promise<unknown>
}

/** Previews a printout, and prints it on request. */
export function PrintPage({ title, isEmpty, backHref, load, notices, children }: PrintPageProps) {
  const { run, isBusy, error } = useAction()
  const [hasLoaded, setHasLoaded] = useState(false)
  const [isPrintRequested, setPrintRequested] = useState(false)
  const isReady = hasLoaded && areProductsLoaded.value && storeInfo.value !== null

  useEffect(() => void run(load).then(setHasLoaded), [])

  // Printing waits for the render that follows the reread.
  useEffect(() => {
    if (!isPrintRequested) return
    setPrintRequested(false)
    if (!isEmpty) printPage()
  }, [isPrintRequested])

  return (
    <div class="narrow">
      <a class="back" href={backHref}>
        ‹ {t('Back')}
      </a>
      <PageHeader title={isReady ? title : t('Print')}>
        <Button
          variant="primary"
          disabled={!isReady || isEmpty}
          aria-busy={isBusy}
          onClick={() => isBusy || run(load).then(setPrintRequested)}
          label={t('Print')}
        />
      </PageHeader>
      <div class="stack ship-notices">
        <ErrorAlert error={error} />
        {isReady && notices}
      </div>
      {!isReady && error === null && <EmptyState text={t('Loading orders…')} />}
      {isReady && (isEmpty ? <EmptyState text={t('There’s nothing to print.')} /> : children)}
    </div>
  )
}
