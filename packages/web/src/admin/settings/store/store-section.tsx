import { useRef } from 'preact/hooks'
import { requestWithRetry } from '../../../shared/api.ts'
import { dateLocale, language, t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { buildHref } from '../../router.ts'
import { loadStoreInfo } from '../../store-info.ts'
import { Button } from '../../ui/button.tsx'
import { Field, TextField, Toggle } from '../../ui/fields.tsx'
import { ErrorAlert } from '../../ui/form.tsx'
import { Icon } from '../../ui/icon.tsx'
import { Badge, Card } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast.tsx'
import { SelectField, type SelectOption, TextSetting } from '../controls.tsx'
import { fieldErrors, getFormValues, setDraft } from '../drafts.ts'
import { settingInfo } from '../form-values.ts'
import { loadStoreSettings, type SectionProps } from '../store-settings.ts'
import { resizeLogo } from './resize-logo.ts'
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
            maxLength={500}
            value={getFormValues(store).text}
            onInput={event => setDraft('text', event.currentTarget.value)}
          />
        </Field>
        <CurrencyField store={store} />
      </Card>
      <AvailabilityCard store={store} />
      <LogoCard store={store} />
      {store.state !== 'none' && <ShareCard />}
    </>
  )
}

const currencyNames = new Intl.DisplayNames(language, { type: 'currency' })
const commonCurrencies = ['EUR', 'USD', 'GBP', 'CHF', 'CAD', 'AUD']
const describeCurrency = (code: string): string => `${code} · ${currencyNames.of(code)}`

function CurrencyField({ store }: SectionProps) {
  const { label } = settingInfo.currency
  const error = fieldErrors.value.currency
  if (store.currency !== '') {
    const hint = t('The currency can’t be changed.')
    return <TextField label={label} readOnly value={describeCurrency(store.currency)} hint={hint} error={error} />
  }

  const codes = new Set([...commonCurrencies, ...Intl.supportedValuesOf('currency')])
  const options = Array.from(codes, (code): SelectOption => [code, describeCurrency(code)])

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

/** The launch time is shown in the browser's time zone, because the owner entered it in that zone. */
const launchTimeFormatter = new Intl.DateTimeFormat(dateLocale, { dateStyle: 'medium', timeStyle: 'short' })

function StateBadge({ store: { state, opens } }: SectionProps) {
  if (state === 'open') return <Badge tone="open">{t('Open')}</Badge>
  if (state === 'down') return <Badge tone="warn">{t('Customers can’t pay')}</Badge>
  if (state !== 'soon') return <Badge>{state === 'none' ? t('Not open yet') : t('Closed')}</Badge>

  return <Badge>{t('Opens {time}', { time: launchTimeFormatter.format(new Date(opens ?? 0)) })}</Badge>
}

function AvailabilityCard({ store }: SectionProps) {
  const { timeZone } = launchTimeFormatter.resolvedOptions()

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
      <TextSetting
        store={store}
        name="opens"
        type="datetime-local"
        hint={t('Optional. Until then, customers see your products and a countdown. Time zone: {timeZone}.', {
          timeZone,
        })}
      />
    </Card>
  )
}

function LogoCard({ store: { logo } }: SectionProps) {
  const { run, isBusy, error } = useAction()
  const fileInputRef = useRef<HTMLInputElement>(null)

  const upload = async (input: HTMLInputElement) => {
    const file = input.files?.[0]
    if (file === undefined) return

    await run(async () => {
      await saveLogo(await resizeLogo(file))
      showToast(t('Logo saved.'))
    })

    // Otherwise, choosing the same file again wouldn't count as a change.
    input.value = ''
  }

  const remove = async (url: string) => {
    const previous = await fetch(url).then(
      response => (response.ok ? response.blob() : null),
      () => null,
    )
    await saveLogo(null)
    showToast(t('Logo removed.'), previous ? { onUndo: () => saveLogo(previous) } : {})
  }

  return (
    <Card title={t('Branding')}>
      <div class="row brand-logo">
        {logo ? (
          <img class="logo" src={logo} alt={t('Your logo')} />
        ) : (
          <span class="picture logo">
            <Icon name="image" />
          </span>
        )}
        <span class="grow">
          <b>{t('Logo')}</b>
          <small>{t('For your emails and packing slips. A square image works best.')}</small>
        </span>
        {logo && (
          <Button variant="link" disabled={isBusy} onClick={() => run(() => remove(logo))} label={t('Remove')} />
        )}
        <Button
          disabled={isBusy}
          onClick={() => fileInputRef.current?.click()}
          label={logo ? t('Replace') : t('Upload logo')}
        />
        <input hidden ref={fileInputRef} type="file" accept="image/*" onChange={event => upload(event.currentTarget)} />
      </div>
      <ErrorAlert error={error} />
    </Card>
  )
}

/** Null removes the logo. */
async function saveLogo(image: Blob | null): Promise<void> {
  await requestWithRetry(image === null ? 'DELETE' : 'PUT', '/store/logo', { body: image ?? undefined })
  await Promise.all([loadStoreSettings(), loadStoreInfo()])
}
