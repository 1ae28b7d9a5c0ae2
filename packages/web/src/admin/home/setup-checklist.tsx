import { t } from '../../shared/i18n.ts'
import { buildHref } from '../state/router.ts'
import { hasOnlySampleProducts } from '../state/sample-products.ts'
import { Icon } from '../ui/icon.tsx'
import type { SetupStep } from './setup-steps.ts'
import { TaskRow } from './task-row.tsx'

interface SetupChecklistProps {
  steps: readonly SetupStep[]
  /** Leaves out the finished steps. */
  isCompact?: boolean
}

export function SetupChecklist({ steps, isCompact = false }: SetupChecklistProps) {
  const listed = isCompact ? steps.filter(({ isDone }) => !isDone) : steps
  const nextStep = steps.find(({ isDone }) => !isDone)
  const doneCount = steps.filter(({ isDone }) => isDone).length

  const doneMark = (
    <>
      <Icon name="check" />
      <span class="visually-hidden">{t('Done:')}</span>
    </>
  )

  return (
    <>
      <div class="meter" aria-hidden="true">
        {steps.map(({ title }, index) => (
          <i key={title} class={index < doneCount ? 'done' : undefined} />
        ))}
      </div>
      <div class="card list tasks setup">
        {listed.map((step, index) => (
          <TaskRow
            key={step.title}
            class={step === nextStep ? 'next' : step.isDone ? 'done' : ''}
            mark={step.isDone ? doneMark : index + 1}
            title={step.title}
            href={step.href}
            action={step === nextStep ? step.action : undefined}
            isPrimary
          >
            {step.text}
          </TaskRow>
        ))}
      </div>
    </>
  )
}

/** What the owner of a shop without an online store can do next. */
export function NextSteps() {
  const needsProducts = hasOnlySampleProducts.value

  return (
    <section aria-labelledby="next-steps">
      <h2 id="next-steps" class="heading">
        {needsProducts ? t('Get started') : t('Sell online')}
      </h2>
      <div class="card list tasks">
        {needsProducts && (
          <TaskRow
            mark={<Icon name="products" />}
            title={t('Add your products')}
            href={buildHref('products')}
            action={t('Add products')}
            isPrimary
          >
            {t('Enter them one by one, or import a spreadsheet.')}
          </TaskRow>
        )}
        <TaskRow
          mark={<Icon name="register" />}
          title={t('Open an online store')}
          href={buildHref('home', 'setup')}
          action={t('Start setup')}
        >
          {t('Let customers order and pay through Stripe. You can try it with test payments first.')}
        </TaskRow>
      </div>
    </section>
  )
}
