import { useEffect, useState } from 'preact/hooks'
import { dateLocale, t } from '../../../shared/i18n.ts'
import { Button, Input, PageHeader, TextField } from '../../../shared/ui/components.tsx'
import { parsePriceInput } from '../../products/inline-edit.tsx'
import { externalUrl } from '../../shop-state.ts'
import { Checkbox, Form } from '../../ui/form.tsx'
import { formatCountries, parseCountries } from './countries.ts'
import { EmailCard, EmbedCard, PaymentsCard, RestoredShopCard, StoreStatusCard } from './settings-cards.tsx'
import type { PolicyDraft, ShippingMethodDraft, StoreSettingsResponse } from './store-settings.ts'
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
  const there = storeSettings.value
  if (there === null) return <PageHeader head={t('Looking at the store…')} />

  return (
    <>
      <PageHeader {...headOf(there)} />
      <div class="split online">
        <Fields there={there} />
        <aside>
          {there.isCopy && <RestoredShopCard />}
          <PaymentsCard store={there} />
          {there.stripe && (
            <>
              <EmailCard store={there} />
              <StoreStatusCard store={there} />
              <EmbedCard />
            </>
          )}
        </aside>
      </div>
    </>
  )
}

/** Formats the online store's launch date in the browser's time zone, because the owner entered it in that zone. */
const launchFormat = new Intl.DateTimeFormat(dateLocale, { dateStyle: 'full', timeStyle: 'short' })

function headOf({ state, opens, stripe, isTest }: StoreSettingsResponse): { head: string; why: string } {
  const test = isTest ? t('This is a test: nobody pays. Type the real key to sell.') : ''
  const host = externalUrl.value?.replace(/^https?:\/\/|\/$/g, '') ?? t('this computer')
  const time = launchFormat.format(new Date(opens ?? 0))
  return {
    none: { head: t('Sell online.'), why: t('Fill this in, and customers can order and pay.') },
    closed: { head: t('The store is closed.'), why: t('Customers see it, and nobody can order.') },
    soon: { head: t('The store opens on {time}.', { time }), why: test },
    open: { head: t('Customers can buy at {host}.', { host }), why: test },
    down: { head: t('Customers cannot pay right now.'), why: stripe?.trouble ?? t('Stripe does not answer.') },
  }[state]
}

function Fields({ there }: { there: StoreSettingsResponse }) {
  const [isSaved, setSaved] = useState(false)
  const typed = getStoreFormValues(there)
  const isChanged = Object.keys(storeDrafts.value).length > 0
  const save = () => saveStoreDrafts().then(() => setSaved(true))

  const undo = () => {
    storeDrafts.value = {}
  }

  const field = (name: 'name' | 'text' | 'payMinutes' | 'currency', maxLength: number) => (
    <TextField
      label={storeFieldLabels[name]}
      value={typed[name]}
      onValueChange={text => setStoreDraft(name, text)}
      maxLength={maxLength}
    />
  )

  return (
    <Form onSubmit={save}>
      {field('name', 100)}
      {field('text', 500)}
      <fieldset>
        <legend>{storeFieldLabels.delivery}</legend>
        {[...typed.delivery, noWay].map((way, at, all) => (
          <Delivery
            key={at}
            way={way}
            onType={way => setStoreDraft('delivery', trimTrailingEmptyRows(all.with(at, way)))}
          />
        ))}
      </fieldset>
      <fieldset>
        <legend>{storeFieldLabels.pages}</legend>
        {[...typed.pages, noPage].map((page, at, all) => (
          <Text
            key={at}
            page={page}
            usual={usualPages[at]}
            onType={page => setStoreDraft('pages', trimTrailingEmptyRows(all.with(at, page)))}
          />
        ))}
      </fieldset>
      <div class="told">
        <TextField
          label={storeFieldLabels.opens}
          type="datetime-local"
          value={typed.opens}
          onValueChange={text => setStoreDraft('opens', text)}
        />
        {field('payMinutes', 2)}
        {there.currency === '' && field('currency', 3)}
      </div>
      <Checkbox
        label={storeFieldLabels.hasVAT}
        checked={typed.hasVAT}
        onChange={() => setStoreDraft('hasVAT', !typed.hasVAT)}
      />
      {isChanged ? (
        <div class="row next">
          <Button type="submit" class={there.stripe ? 'main' : ''} label={t('Save')} />
          <Button onClick={undo} label={t('Undo')} />
        </div>
      ) : (
        <p class="safe" role="status">
          {isSaved && t('Saved.')}
        </p>
      )}
    </Form>
  )
}

const noWay: ShippingMethodDraft = { title: '', countries: '', text: '', price: '' }

/** The form fields for one delivery method. Below them are the recognized countries, or an error. */
function Delivery({ way, onType }: { way: ShippingMethodDraft; onType: (way: ShippingMethodDraft) => void }) {
  const field = (name: keyof ShippingMethodDraft, label: string, placeholder: string) => (
    <TextField
      label={label}
      placeholder={placeholder}
      value={way[name]}
      onValueChange={text => onType({ ...way, [name]: text })}
    />
  )

  return (
    <div class="way">
      {field('title', t('What customers choose'), t('such as: To Germany'))}
      {field('countries', t('Countries'), t('none: pick up'))}
      {field('text', t('Takes'), t('2 to 3 days'))}
      {field('price', t('Price'), t('free'))}
      <small role="status">{isRowFilled(way) && wordsFor(way)}</small>
    </div>
  )
}

function wordsFor({ countries, price }: ShippingMethodDraft): string {
  const { codes, unknown } = parseCountries(countries)
  if (unknown !== undefined) return `${t('“{unknown}” is no country that Stripe knows', { unknown })}.`

  const cost = parsePriceInput(price)
  if (price !== '' && typeof cost === 'string') return cost
  if (codes.length === 0) return t('Customers pick it up: they give no address.')

  const names = formatCountries(codes)
  return names === countries ? '' : t('Customers give an address in: {names}.', { names })
}

const noPage: PolicyDraft = { title: '', text: '' }
const usualPages = [t('Imprint'), t('Terms'), t('Privacy'), t('Right to withdraw')]

const Text = ({
  page,
  usual = '',
  onType,
}: {
  page: PolicyDraft
  usual?: string
  onType: (page: PolicyDraft) => void
}) => (
  <div class="page">
    <Input
      aria-label={t('Name of the page')}
      placeholder={usual}
      maxLength={100}
      value={page.title}
      onValueChange={title => onType({ ...page, title })}
    />
    <textarea
      aria-label={t('Text of {page}', { page: page.title || usual })}
      maxLength={50_000}
      value={page.text}
      onInput={({ currentTarget: { value: text } }) => onType({ title: page.title || usual, text })}
    />
  </div>
)
