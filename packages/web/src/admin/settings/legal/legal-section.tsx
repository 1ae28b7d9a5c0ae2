import { maxPolicies } from '@bazaar/contract/api/limits'
import { followsEuRules } from '@bazaar/contract/store/region'
import { takeCharacters } from '@bazaar/contract/util/text'
import { useEffect, useRef, useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { limitLength } from '../../../shared/ui/length-limit.ts'
import { Button } from '../../ui/button.tsx'
import { Field, TextField } from '../../ui/fields.tsx'
import { Card, ListRow, Notice } from '../../ui/layout.tsx'
import { SelectField, type SelectOption, withSavedChoice } from '../form/controls.tsx'
import { fieldErrors, getFormValues, setDraft } from '../form/drafts.ts'
import { type PolicyDraft, parseEuRules, settingInfo } from '../form/form-values.ts'
import type { SectionProps } from '../form/store-settings.ts'
import { BusinessDetailsCard, EuRulesCard, GuaranteeCard } from './legal-details.tsx'

/** Enough of a page's text to fill one line. */
const previewLength = 200

/** Card payments can be disputed for about this many months, and the address is the evidence of delivery. */
const disputeMonths = 4

const eraseMonthChoices = [3, 6, 12, 24, 36]

/** `pattern` recognizes other common titles of such a page. */
const commonPages = [
  {
    title: t('Legal notice'),
    pattern: /legal|imprint|impressum/i,
    hint: t('Your name, address, and contact details.'),
    contents: t(
      'Include your full name or company name, postal address, email, and phone number, and any VAT ID or trade register number.',
    ),
  },
  {
    title: t('Terms'),
    pattern: /terms|agb|bedingung/i,
    hint: t('Your terms of sale.'),
    contents: t(
      'Say who the seller is, when an order becomes binding, how customers pay, when you deliver, and how you handle faulty items.',
    ),
  },
  {
    title: t('Privacy'),
    pattern: /privacy|datenschutz/i,
    hint: t('How you use customer data, including sharing it with Stripe.'),
    contents: t(
      'Say which data you store and for how long, who receives it (Stripe, your carrier, your email provider), and how to have it erased.',
    ),
  },
]

type SuggestedPage = (typeof commonPages)[number]

const returnsPage: SuggestedPage = {
  title: t('Return policy'),
  pattern: /return|refund|withdraw|widerruf|rückgabe/i,
  hint: t('Whether you take items back, and how.'),
  contents: t(
    'Say how long customers have to return items, where to send them, who pays for that, and when you refund.',
  ),
}

const withdrawalPage: SuggestedPage = {
  title: t('Returns and withdrawal'),
  pattern: returnsPage.pattern,
  hint: t('In the EU, consumers can withdraw within 14 days.'),
  contents: t(
    'Say how long customers have to withdraw, how to do it, where to send returns, who pays for that, and when you refund.',
  ),
}

export function LegalSection({ store }: SectionProps) {
  const { pages, euRules } = getFormValues(store)
  const isEu = followsEuRules({ ...store, euRules: parseEuRules(euRules) })

  return (
    <>
      <PagesCard pages={pages} suggestedPages={[...commonPages, isEu ? withdrawalPage : returnsPage]} />
      <EuRulesCard store={store} />
      <BusinessDetailsCard store={store} hasManufacturer={isEu || store.manufacturer !== ''} />
      {(isEu || store.guarantee !== null) && <GuaranteeCard store={store} />}
      <ErasureCard store={store} />
    </>
  )
}

function PagesCard({ pages, suggestedPages }: { pages: readonly PolicyDraft[]; suggestedPages: SuggestedPage[] }) {
  const [openIndex, setOpenIndex] = useState<number | null>(null)
  const isFull = pages.length >= maxPolicies
  const missingPages = suggestedPages.filter(
    suggestion => !isFull && !pages.some(page => isSuggestedPage(suggestion, page.title)),
  )

  const add = (title: string) => {
    setDraft('pages', [...pages, { title, text: '' }])
    setOpenIndex(pages.length)
  }

  const remove = (index: number) => {
    setDraft('pages', pages.toSpliced(index, 1))
    setOpenIndex(null)
  }

  const renderPage = (page: PolicyDraft, index: number) => {
    const errors = { title: fieldErrors.value[`pages.${index}.title`], text: fieldErrors.value[`pages.${index}.text`] }
    if (index !== openIndex && !errors.title && !errors.text) {
      return (
        <ListRow
          key={index}
          title={page.title}
          hint={<span class="preview">{takeCharacters(page.text, previewLength)}</span>}
        >
          <Button
            variant="link"
            aria-label={t('Edit {name}', { name: page.title })}
            onClick={() => setOpenIndex(index)}
            label={t('Edit')}
          />
        </ListRow>
      )
    }

    const change = (edited: PolicyDraft) => {
      setDraft('pages', pages.with(index, edited))
      setOpenIndex(index)
    }

    return (
      <PageEditor
        key={index}
        page={page}
        suggestion={suggestedPages.find(candidate => isSuggestedPage(candidate, page.title))}
        errors={errors}
        onChange={change}
        onRemove={() => remove(index)}
        onDone={() => setOpenIndex(null)}
      />
    )
  }

  return (
    <Card
      isList
      title={settingInfo.pages.label}
      action={<Button disabled={isFull} onClick={() => add('')} label={t('Add page')} />}
    >
      {pages.map(renderPage)}
      {missingPages.map(({ title, hint }) => (
        <ListRow key={title} title={title} hint={`${t('Not added yet')} · ${hint}`}>
          <Button
            variant="link"
            aria-label={t('Add {name}', { name: title })}
            onClick={() => add(title)}
            label={t('Add')}
          />
        </ListRow>
      ))}
      <p class="quiet">{t('Customers see these pages in your store and in their order confirmation.')}</p>
    </Card>
  )
}

interface PageEditorProps {
  page: PolicyDraft
  suggestion: SuggestedPage | undefined
  errors: Record<keyof PolicyDraft, string | undefined>
  onChange: (page: PolicyDraft) => void
  onRemove: () => void
  onDone: () => void
}

function PageEditor({ page, suggestion, errors, onChange, onRemove, onDone }: PageEditorProps) {
  const editorRef = useRef<HTMLDivElement>(null)

  // The button that opened the editor is gone, so the focus would be lost.
  useEffect(() => editorRef.current?.querySelector<HTMLElement>(page.title ? 'textarea' : 'input')?.focus(), [])

  return (
    <div class="stack page-editor" ref={editorRef}>
      <TextField
        label={t('Title')}
        maxLength={100}
        error={errors.title}
        value={page.title}
        onValueChange={title => onChange({ ...page, title })}
      />
      <Field label={t('Text')} hint={suggestion?.contents} error={errors.text}>
        <textarea
          {...limitLength(50_000)}
          aria-invalid={errors.text ? true : undefined}
          value={page.text}
          onInput={event => onChange({ ...page, text: event.currentTarget.value })}
        />
      </Field>
      <div class="row between">
        <Button variant="link" onClick={onRemove} label={t('Remove page')} />
        <Button onClick={onDone} label={t('Done')} />
      </div>
    </div>
  )
}

function ErasureCard({ store }: SectionProps) {
  const months = getFormValues(store).eraseAfterMonths
  const options = withSavedChoice(eraseMonthChoices, store.eraseAfterMonths).map(
    (count): SelectOption => [String(count), t('{count} months after shipping', { count })],
  )
  const erasesSooner = months !== '' && Number(months) < (store.eraseAfterMonths ?? Number.POSITIVE_INFINITY)

  return (
    <Card title={t('Customers’ data')}>
      <SelectField
        label={settingInfo.eraseAfterMonths.label}
        hint={t(
          'Erases the name, email, phone, address, and your note. Items, amounts, and the country stay. Stripe and older backups keep their copies.',
        )}
        options={[['', t('Only when I choose')], ...options]}
        value={months}
        onChange={choice => setDraft('eraseAfterMonths', choice)}
      />
      {erasesSooner && (
        <Notice isAlert title={t('This can’t be undone')}>
          {t('When you save, customer data is also erased from existing orders that are past this limit.')}{' '}
          {Number(months) < disputeMonths && t('A customer can still dispute a card payment after that time.')}
        </Notice>
      )}
    </Card>
  )
}

function isSuggestedPage(suggestion: SuggestedPage, title: string): boolean {
  return title === suggestion.title || suggestion.pattern.test(title)
}
