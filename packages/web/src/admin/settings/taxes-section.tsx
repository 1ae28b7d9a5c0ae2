import { t } from '../../shared/i18n.ts'
import { ButtonLink } from '../ui/button.tsx'
import { Toggle } from '../ui/fields.tsx'
import { Card, ListRow } from '../ui/layout.tsx'
import { SelectField } from './controls.tsx'
import { fieldErrors, getFormValues, setDraft } from './drafts.ts'
import { settingInfo } from './form-values.ts'
import type { SectionProps } from './store-settings.ts'

/** One choice covers two settings: `stripeTax`, and `hasVAT` for stores that don't use Stripe Tax. */
const taxChoices = {
  included: {
    label: t('Included in prices'),
    hint: t('Customers pay your prices, and the store says that they include VAT. You work out the tax yourself.'),
  },
  inclusive: {
    label: t('Included in prices, calculated by Stripe Tax'),
    hint: t('Customers pay your prices. Stripe works out how much of that is tax, and your sales report shows it.'),
  },
  exclusive: {
    label: t('Added at checkout by Stripe Tax'),
    hint: t('Stripe adds tax to your prices, based on the customer’s address. This is usual in the US.'),
  },
  none: {
    label: t('I don’t charge tax'),
    hint: t('Customers pay your prices, and the store says that you don’t charge VAT.'),
  },
}

type TaxChoice = keyof typeof taxChoices

export function TaxesSection({ store }: SectionProps) {
  const { stripeTax, hasVAT, promotionCodes } = getFormValues(store)
  const choice = (stripeTax || (hasVAT ? 'included' : 'none')) as TaxChoice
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
          hint={taxChoices[choice].hint}
          error={fieldErrors.value.stripeTax}
          options={Object.entries(taxChoices).map(([value, { label }]) => [value, label])}
          value={choice}
          onChange={choose}
        />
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
