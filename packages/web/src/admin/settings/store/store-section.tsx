import { language, t } from '../../../shared/i18n.ts'
import { limitLength } from '../../../shared/ui/length-limit.ts'
import { buildHref } from '../../state/router.ts'
import { Field, TextField, Toggle } from '../../ui/fields.tsx'
import { formatLaunchTime } from '../../ui/launch-time.ts'
import { LaunchTimeField } from '../../ui/launch-time-field.tsx'
import { Badge, Card } from '../../ui/layout.tsx'
import { SelectField, type SelectOption, TextSetting } from '../form/controls.tsx'
import { fieldErrors, getFormValues, setDraft } from '../form/drafts.ts'
import { settingInfo } from '../form/form-values.ts'
import type { SectionProps } from '../form/store-settings.ts'
import { BrandingCard } from './branding-card.tsx'
import { offeredCurrencies } from './currencies.ts'
import { ShareCard } from './share-card.tsx'

export function StoreSection({ store }: SectionProps) {
  return (
    <>
      <Card title={t('Store details')}>
        <div class="pair">
          <TextSetting store={store} name="name" maxLength={100} />
          <TextSetting
            store={store}
            name="contactEmail"
            type="email"
            placeholder={store.mail?.from}
            hint={t('Customers can see it. Their replies and your notifications go here.')}
          />
        </div>
        <Field label={settingInfo.text.label}>
          <textarea
            {...limitLength(500)}
            value={getFormValues(store).text}
            onInput={event => setDraft('text', event.currentTarget.value)}
          />
        </Field>
        <CurrencyField store={store} />
      </Card>
      <AvailabilityCard store={store} />
      <BrandingCard store={store} />
      {store.state !== 'none' && <ShareCard store={store} />}
    </>
  )
}

const currencyNames = new Intl.DisplayNames(language, { type: 'currency' })
const describeCurrency = (code: string): string => `${code} · ${currencyNames.of(code)}`

function CurrencyField({ store }: SectionProps) {
  const { label } = settingInfo.currency
  const error = fieldErrors.value.currency
  if (store.currency !== '') {
    const hint = t('The currency can’t be changed.')
    return <TextField label={label} readOnly value={describeCurrency(store.currency)} hint={hint} error={error} />
  }

  const options = offeredCurrencies.map((code): SelectOption => [code, describeCurrency(code)])

  return (
    <SelectField
      label={label}
      hint={t('You can’t change the currency after you save it.')}
      error={error}
      options={[['', t('Choose a currency')], ...options]}
      value={getFormValues(store).currency}
      onChange={code => setDraft('currency', code)}
    />
  )
}

function StateBadge({ store: { state, opens } }: SectionProps) {
  if (state === 'open') return <Badge tone="open">{t('Open')}</Badge>
  if (state === 'down') return <Badge tone="warn">{t('Customers can’t pay')}</Badge>
  if (state !== 'soon') return <Badge>{state === 'none' ? t('Not open yet') : t('Closed')}</Badge>

  return <Badge>{t('Opens {time}', { time: formatLaunchTime(opens) })}</Badge>
}

function AvailabilityCard({ store }: SectionProps) {
  return (
    <Card title={t('Availability')} action={<StateBadge store={store} />}>
      {store.state === 'none' ? (
        <p>
          {t('Your store opens when you <a>connect Stripe</a>.', {
            a: text => <a href={buildHref('settings', 'payments')}>{text}</a>,
          })}
        </p>
      ) : (
        <Toggle
          label={settingInfo.isOpen.label}
          hint={t('Turn this off for a break. Customers can still browse, and anyone who is paying can finish.')}
          checked={getFormValues(store).isOpen}
          onChange={isOpen => setDraft('isOpen', isOpen)}
        />
      )}
      <LaunchTimeField
        value={getFormValues(store).opens}
        error={fieldErrors.value.opens}
        onValueChange={text => setDraft('opens', text)}
        hint={t('Optional. Until then, customers see your products and a countdown.')}
      />
    </Card>
  )
}
