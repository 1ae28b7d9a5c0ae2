import { useEffect, useState } from 'preact/hooks'
import { dateLocale, t } from '../../../shared/i18n.ts'
import type { StoreSettingsResponse } from '../../../shared/store-types.ts'
import { Button, Input, PageHeader, TextField } from '../../../shared/ui/components.tsx'
import { isParseError, parsePriceInput } from '../../products/number-input.ts'
import { externalUrl } from '../../shop-state.ts'
import { Checkbox, Form } from '../../ui/form.tsx'
import { formatCountries, parseCountries } from './countries.ts'
import { ReconcileCard, TestOrdersCard } from './payment-cards.tsx'
import { EmailCard, EmbedCard, PaymentsCard, StoreStatusCard } from './settings-cards.tsx'
import type { PolicyDraft, ShippingMethodDraft } from './store-settings.ts'
import {
  getStoreFormValues,
  isRowFilled,
  pollStoreSettings,
  saveStoreDrafts,
  setStoreDraft,
  storeDrafts,
  storeFieldLabels,
  storeSettings,
  trimTrailingEmptyRows,
} from './store-settings.ts'

export function OnlineStoreView() {
  useEffect(pollStoreSettings, [])
  const store = storeSettings.value
  if (store === null) return <PageHeader title={t('Looking at the store…')} />

  return (
    <>
      <PageHeader {...describeStoreState(store)} />
      <div class="split online">
        <StoreSettingsForm store={store} />
        <aside>
          {store.hasTestOrders && <TestOrdersCard />}
          <PaymentsCard store={store} />
          {store.stripe && (
            <>
              <EmailCard store={store} />
              <StoreStatusCard store={store} />
              <ReconcileCard />
              <EmbedCard />
            </>
          )}
        </aside>
      </div>
    </>
  )
}

/** The launch date is shown in the browser's time zone, because the owner entered it in that zone. */
const launchDateFormatter = new Intl.DateTimeFormat(dateLocale, { dateStyle: 'full', timeStyle: 'short' })

function describeStoreState({ state, opens, stripe, isTest }: StoreSettingsResponse): {
  title: string
  subtitle: string
} {
  const testModeNote = isTest ? t('This is a test: nobody pays. Type the real key to sell.') : ''
  const host = externalUrl.value?.replace(/^https?:\/\/|\/$/g, '') ?? t('this computer')
  const time = launchDateFormatter.format(new Date(opens ?? 0))

  const headers = {
    none: { title: t('Sell online.'), subtitle: t('Fill this in, and customers can order and pay.') },
    closed: { title: t('The store is closed.'), subtitle: t('Customers see it, and nobody can order.') },
    soon: { title: t('The store opens on {time}.', { time }), subtitle: testModeNote },
    open: { title: t('Customers can buy at {host}.', { host }), subtitle: testModeNote },
    down: { title: t('Customers cannot pay right now.'), subtitle: stripe?.trouble ?? t('Stripe does not answer.') },
  }
  return headers[state]
}

function StoreSettingsForm({ store }: { store: StoreSettingsResponse }) {
  const [isSaved, setSaved] = useState(false)
  const values = getStoreFormValues(store)
  const hasChanges = Object.keys(storeDrafts.value).length > 0
  const save = () => saveStoreDrafts().then(() => setSaved(true))

  const discardChanges = () => {
    storeDrafts.value = {}
  }

  const renderField = (name: 'name' | 'text' | 'payMinutes' | 'maxItemsPerProduct' | 'currency', maxLength: number) => (
    <TextField
      label={storeFieldLabels[name]}
      value={values[name]}
      onValueChange={text => setStoreDraft(name, text)}
      maxLength={maxLength}
    />
  )

  return (
    <Form onSubmit={save}>
      {renderField('name', 100)}
      {renderField('text', 500)}
      <fieldset>
        <legend>{storeFieldLabels.delivery}</legend>
        {[...values.delivery, emptyShippingMethod].map((method, index, rows) => (
          <ShippingMethodFields
            key={index}
            method={method}
            onChange={edited => setStoreDraft('delivery', trimTrailingEmptyRows(rows.with(index, edited)))}
          />
        ))}
      </fieldset>
      <fieldset>
        <legend>{storeFieldLabels.pages}</legend>
        {[...values.pages, emptyPolicy].map((policy, index, rows) => (
          <PolicyFields
            key={index}
            policy={policy}
            suggestedTitle={suggestedPolicyTitles[index]}
            onChange={edited => setStoreDraft('pages', trimTrailingEmptyRows(rows.with(index, edited)))}
          />
        ))}
      </fieldset>
      <div class="told">
        <TextField
          label={storeFieldLabels.opens}
          type="datetime-local"
          value={values.opens}
          onValueChange={text => setStoreDraft('opens', text)}
        />
        {renderField('payMinutes', 2)}
        {renderField('maxItemsPerProduct', 6)}
        {store.currency === '' && renderField('currency', 3)}
      </div>
      <DiscountAndTaxFields store={store} />
      {hasChanges ? (
        <div class="row next">
          <Button type="submit" class={store.stripe ? 'main' : ''} label={t('Save')} />
          <Button onClick={discardChanges} label={t('Undo')} />
        </div>
      ) : (
        <p class="safe" role="status">
          {isSaved && t('Saved.')}
        </p>
      )}
    </Form>
  )
}

function DiscountAndTaxFields({ store }: { store: StoreSettingsResponse }) {
  const values = getStoreFormValues(store)

  const renderCheckbox = (name: 'promotionCodes' | 'hasVAT') => (
    <Checkbox
      label={storeFieldLabels[name]}
      checked={values[name]}
      onChange={() => setStoreDraft(name, !values[name])}
    />
  )

  return (
    <fieldset>
      <legend>{t('Discounts and tax')}</legend>
      <p class="note">{t('You manage discount codes and tax registrations in Stripe.')}</p>
      {renderCheckbox('promotionCodes')}
      <label>
        {storeFieldLabels.stripeTax}
        <select value={values.stripeTax} onChange={event => setStoreDraft('stripeTax', event.currentTarget.value)}>
          <option value="">{t('Off')}</option>
          <option value="inclusive">{t('Included in prices')}</option>
          <option value="exclusive">{t('Added at checkout')}</option>
        </select>
      </label>
      {values.stripeTax === '' && renderCheckbox('hasVAT')}
    </fieldset>
  )
}

const emptyShippingMethod: ShippingMethodDraft = { title: '', countries: '', text: '', price: '', extraItemPrice: '' }

type ShippingMethodFieldsProps = { method: ShippingMethodDraft; onChange: (method: ShippingMethodDraft) => void }

/** The inputs for one shipping method. Below them are the recognized countries, or an error. */
function ShippingMethodFields({ method, onChange }: ShippingMethodFieldsProps) {
  const renderField = (name: keyof ShippingMethodDraft, label: string, placeholder: string) => (
    <TextField
      label={label}
      placeholder={placeholder}
      value={method[name]}
      onValueChange={text => onChange({ ...method, [name]: text })}
    />
  )

  return (
    <div class="way">
      {renderField('title', t('What customers choose'), t('such as: To Germany'))}
      {renderField('countries', t('Countries'), t('none: pick up'))}
      {renderField('text', t('Takes'), t('2 to 3 days'))}
      {renderField('price', t('Price'), t('free'))}
      {renderField('extraItemPrice', t('Each additional item'), t('free'))}
      <small role="status">{isRowFilled(method) && getShippingMethodHint(method)}</small>
    </div>
  )
}

function getShippingMethodHint({ countries, price, extraItemPrice }: ShippingMethodDraft): string {
  const { codes, unknown } = parseCountries(countries)
  if (unknown !== undefined) return `${t('“{unknown}” is no country that Stripe knows', { unknown })}.`

  const priceError = [price, extraItemPrice]
    .filter(Boolean)
    .map(text => parsePriceInput(text))
    .find(isParseError)
  if (priceError !== undefined) return priceError
  if (codes.length === 0) return t('Customers pick it up: they give no address.')

  const names = formatCountries(codes)
  return names === countries ? '' : t('Customers give an address in: {names}.', { names })
}

const emptyPolicy: PolicyDraft = { title: '', text: '' }
const suggestedPolicyTitles = [t('Imprint'), t('Terms'), t('Privacy'), t('Right to withdraw')]

type PolicyFieldsProps = { policy: PolicyDraft; suggestedTitle?: string; onChange: (policy: PolicyDraft) => void }

const PolicyFields = ({ policy, suggestedTitle = '', onChange }: PolicyFieldsProps) => (
  <div class="page">
    <Input
      aria-label={t('Name of the page')}
      placeholder={suggestedTitle}
      maxLength={100}
      value={policy.title}
      onValueChange={title => onChange({ ...policy, title })}
    />
    <textarea
      aria-label={t('Text of {page}', { page: policy.title || suggestedTitle })}
      maxLength={50_000}
      value={policy.text}
      onInput={event => onChange({ title: policy.title || suggestedTitle, text: event.currentTarget.value })}
    />
  </div>
)
