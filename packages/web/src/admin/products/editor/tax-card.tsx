import { commonTaxCodes } from '@bazaar/contract/store/listing-rules'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { storeInfo } from '../../state/store-info.ts'
import { Field, TextField } from '../../ui/fields.tsx'
import { Card } from '../../ui/layout.tsx'
import type { EditorProps } from './editor-state.ts'

const namedCodes = new Map<string, string>([
  [commonTaxCodes.goods, t('General goods')],
  [commonTaxCodes.books, t('Printed books')],
  [commonTaxCodes.clothing, t('Clothing and footwear')],
  [commonTaxCodes.nontaxable, t('Not taxable')],
])

export function TaxCard({ form, errors, edit }: EditorProps) {
  const [isEntering, setEntering] = useState(false)
  const code = form.taxCode ?? ''
  const isOther = isEntering || (code !== '' && !namedCodes.has(code))
  const setCode = (text: string) => edit(current => ({ ...current, taxCode: text.trim() || null }))

  const choose = (choice: string) => {
    setEntering(choice === 'other')
    setCode(choice === 'other' ? '' : choice)
  }

  const hint = storeInfo.value?.stripeTax
    ? t('Stripe Tax chooses the rate by this. It’s also in your sales export.')
    : t('Stripe Tax is off, so this only labels the product in your sales export.')

  return (
    <Card title={t('Tax')}>
      <Field label={t('Tax category')} hint={hint}>
        <select value={isOther ? 'other' : code} onChange={event => choose(event.currentTarget.value)}>
          <option value="">{t('Default')}</option>
          {Array.from(namedCodes, ([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
          <option value="other">{t('Another tax code…')}</option>
        </select>
      </Field>
      {isOther && (
        <TextField
          label={t('Stripe tax code')}
          hint={t('Stripe lists them at docs.stripe.com/tax/tax-codes.')}
          error={errors.taxCode}
          autocapitalize="none"
          spellcheck={false}
          value={code}
          onFocus={() => setEntering(true)}
          onValueChange={setCode}
        />
      )}
    </Card>
  )
}
