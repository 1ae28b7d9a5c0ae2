import { formatTaxNote, resolveTaxNote, type TaxNote, type TaxSettings } from '@bazaar/contract/store/tax-note'
import { language, t } from '../../../shared/i18n.ts'
import { ButtonLink } from '../../ui/button.tsx'
import { Toggle } from '../../ui/fields.tsx'
import { Card, ListRow, Notice } from '../../ui/layout.tsx'
import { SelectField, type SelectOption, TextSetting } from '../form/controls.tsx'
import { fieldErrors, getFormValues, setDraft } from '../form/drafts.ts'
import { parseEuRules, settingInfo } from '../form/form-values.ts'
import type { SectionProps } from '../form/store-settings.ts'

/** One choice covers two settings: `stripeTax`, and `hasVAT` for stores that don't use Stripe Tax. */
const taxChoices = {
  included: {
    label: t('Included in prices'),
    hint: t('Customers pay your prices. You work out the tax yourself.'),
  },
  inclusive: {
    label: t('Included in prices, calculated by Stripe Tax'),
    hint: t('Customers pay your prices. Stripe works out how much of that is tax, and your sales report shows it.'),
  },
  exclusive: {
    label: t('Added at checkout by Stripe Tax'),
    hint: t('Stripe adds tax to your prices, based on the customer’s address. This is standard in the US.'),
  },
  none: {
    label: t('I don’t charge tax'),
    hint: t('Customers pay your prices, and no tax is added.'),
  },
}

type TaxChoice = keyof typeof taxChoices

export function TaxesSection({ store }: SectionProps) {
  const { stripeTax, hasVAT, promotionCodes } = getFormValues(store)
  const choice = (stripeTax || (hasVAT === null ? '' : hasVAT ? 'included' : 'none')) as TaxChoice | ''
  const options = Object.entries(taxChoices).map(([value, { label }]): SelectOption => [value, label])
  const dashboardUrl = `https://dashboard.stripe.com/${store.isTest ? 'test/' : ''}`

  const choose = (newChoice: string) => {
    const usesStripeTax = newChoice === 'inclusive' || newChoice === 'exclusive'
    setDraft('stripeTax', usesStripeTax ? newChoice : '')
    setDraft('hasVAT', usesStripeTax ? store.hasVAT : newChoice === 'included')
  }

  return (
    <>
      <Card title={t('Taxes')}>
        <SelectField
          label={settingInfo.stripeTax.label}
          hint={choice && taxChoices[choice].hint}
          error={fieldErrors.value.stripeTax}
          options={choice === '' ? [['', t('Choose how you charge tax')], ...options] : options}
          value={choice}
          onChange={choose}
        />
        <TaxWording store={store} />
        {stripeTax !== '' && (
          <ListRow
            title={t('Tax registrations')}
            hint={t(
              'Enter your business address and registrations in Stripe first. Stripe charges a fee for Stripe Tax.',
            )}
          >
            <ButtonLink isExternal href={`${dashboardUrl}settings/tax`} label={t('Edit in Stripe')} />
          </ListRow>
        )}
      </Card>
      <Card title={t('Discount codes')}>
        <Toggle
          label={settingInfo.promotionCodes.label}
          hint={t('Customers can enter a code when they pay.')}
          checked={promotionCodes}
          onChange={isAccepted => setDraft('promotionCodes', isAccepted)}
        />
        {promotionCodes && (
          <ListRow title={t('Your codes')} hint={t('Create a coupon in Stripe, then give it a promotion code.')}>
            <ButtonLink isExternal href={`${dashboardUrl}coupons`} label={t('Edit in Stripe')} />
          </ListRow>
        )}
      </Card>
    </>
  )
}

const wordingLabels: Readonly<Record<TaxNote | '', string>> = {
  '': t('Match the tax setting'),
  included: t('Prices include tax'),
  excluded: t('Prices don’t include tax'),
  'not-charged': t('No tax is charged'),
  'small-business-de': t('German small business (§ 19 UStG)'),
  custom: t('My own wording'),
  none: t('Say nothing about tax'),
}

function TaxWording({ store }: SectionProps) {
  const values = getFormValues(store)
  const settings = {
    ...values,
    taxNote: values.taxNote || null,
    stripeTax: values.stripeTax || null,
    hasVAT: values.hasVAT ?? store.hasVAT,
    isTaxChosen: values.hasVAT !== null,
    euRules: parseEuRules(values.euRules),
  } as TaxSettings
  const sentence = formatTaxNote(settings, language)

  return (
    <>
      <SelectField
        label={settingInfo.taxNote.label}
        hint={sentence && t('Customers see: “{sentence}”', { sentence })}
        options={Object.entries(wordingLabels)}
        value={values.taxNote}
        onChange={note => setDraft('taxNote', note)}
      />
      {values.taxNote === 'custom' && (
        <TextSetting
          store={store}
          name="taxText"
          maxLength={200}
          hint={t('Shown as you write it, in every language.')}
        />
      )}
      {contradictsTaxSetting(settings) && (
        <Notice>{t('This wording doesn’t match your tax setting, so it may mislead customers.')}</Notice>
      )}
    </>
  )
}

function contradictsTaxSetting(settings: TaxSettings): boolean {
  const { taxNote } = settings
  if (taxNote === null || taxNote === 'custom' || taxNote === 'none') return false

  const meaning = taxNote === 'small-business-de' ? 'not-charged' : taxNote
  const expected = resolveTaxNote({ ...settings, taxNote: null })
  return meaning !== (expected === 'none' ? 'not-charged' : expected)
}
