import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { ApiRequestError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import type { StoreSettingsResponse } from '../../../shared/store-types.ts'
import { Banner, Button, type Slots, TextField } from '../../../shared/ui/components.tsx'
import { formatShortDate, toShopDate } from '../../format.ts'
import { baseUrl, externalUrl, getProductTitle, products } from '../../shop-state.ts'
import { Form, type GetFormField } from '../../ui/form.tsx'
import { CopyableText, LocalOnlyBanner } from '../staff/staff-panels.tsx'
import { getStoreFormValues, saveStoreDrafts, saveStoreSettings } from './store-settings.ts'

type CardProps = { store: StoreSettingsResponse }

/** An input for a password or key. The text is masked, and the browser neither stores nor spell-checks it. */
const SecretField = (props: { label: string; name: string; placeholder?: string; pattern?: string }) => (
  <TextField class="secret" spellcheck={false} required {...props} />
)

interface SettingCardProps extends Slots<'title' | 'summary' | 'children'> {
  error: string | null | undefined
  /** The label of the button that reopens the form. */
  editLabel: string
  onSubmit: (getField: GetFormField) => Promise<void>
}

/** One setting of the store. Once it's set, its `summary` replaces the form until the user wants to change it. */
function SettingCard({ title, summary, error, editLabel, onSubmit, children }: SettingCardProps) {
  const [isEditing, setEditing] = useState(false)
  return (
    <section class="card">
      <h2>{title}</h2>
      {summary && <p>{summary}</p>}
      {error && <p class="callout">{error}</p>}
      {summary && !isEditing ? (
        <Button onClick={() => setEditing(true)} label={editLabel} />
      ) : (
        <Form onSubmit={getField => onSubmit(getField).then(() => setEditing(false))}>{children}</Form>
      )}
    </section>
  )
}

export function PaymentsCard({ store }: CardProps) {
  const { stripe } = store
  const values = { account: stripe?.account ?? 'Stripe', day: formatShortDate(toShopDate(stripe?.since ?? null)) }

  const submit = async (getField: GetFormField) => {
    const { name, delivery, currency } = getStoreFormValues(store)
    if (name === '') throw new ApiRequestError('INVALID', t('the store needs a name'))
    if (delivery.length === 0) throw new ApiRequestError('INVALID', t('first say how customers get their goods'))
    if (currency === '') throw new ApiRequestError('INVALID', t('the store needs a currency, such as EUR'))

    await saveStoreDrafts()
    await saveStoreSettings({ key: getField('key') }, message =>
      t('Stripe refuses this key: {why}', { why: message.replace(/^key must .*?Stripe says: /, '') }),
    )
  }

  const summary = t(
    'Stripe takes the payments: account <b>{account}</b>. The key was entered here ({day}). It’s stored encrypted, and the owner’s token unlocks it.',
    values,
  )

  return (
    <SettingCard
      title={t('Money')}
      summary={stripe && !stripe.isLocked ? summary : null}
      error={stripe?.trouble}
      editLabel={t('Type another key')}
      onSubmit={submit}
    >
      <p>
        {t(
          'Stripe takes the payments for you. Make an account there, and copy the secret key from its <a>list of keys</a>.',
          {
            a: renderApiKeysLink,
          },
        )}
      </p>
      <SecretField label={t('Secret key')} name="key" placeholder="sk_live_…" pattern="\s*[sr]k_\w+\s*" />
      <p class="note">
        {t('To try everything, take the test key, sk_test_…: nobody pays, and 4242 4242 4242 4242 is a card.')}
      </p>
      {stripe && store.isTest && (
        <Banner detail={t('When you enter a live key, all test orders are voided and their items are restocked.')} />
      )}
      <Button type="submit" class="main" label={stripe ? t('Use this key') : t('Open the store')} />
    </SettingCard>
  )
}

const renderApiKeysLink = (children: ComponentChildren) => (
  <a href="https://dashboard.stripe.com/apikeys" target="_blank" rel="noreferrer">
    {children}
  </a>
)

export function EmailCard({ store: { mail } }: CardProps) {
  const submit = (getField: GetFormField) => {
    const from = getField('from')
    const port = Number(getField('port'))
    const account = {
      from,
      host: getField('host'),
      port,
      user: getField('user') || from,
      password: getField('password'),
    }
    return saveStoreSettings({ mail: account }, message =>
      t('The mail server refuses this: {why}', { why: message.replace(/^.*?: /, '') }),
    )
  }

  const summary = mail && t('Confirmations go out from <b>{from}</b>.', { from: mail.from })
  return (
    <SettingCard title={t('E-mails')} summary={summary} error={mail?.trouble} editLabel={t('Change')} onSubmit={submit}>
      {!mail && (
        <p>
          {t('Customers get no confirmation yet, and in Europe the law wants one. Name the account that sends it.')}
        </p>
      )}
      <TextField label={t('E-mail address')} name="from" type="email" defaultValue={mail?.from} required />
      <TextField label={t('Server for outgoing mail (SMTP)')} name="host" defaultValue={mail?.host} required />
      <TextField label={t('Port')} name="port" inputMode="numeric" defaultValue={mail?.port ?? 587} />
      <TextField label={t('User, if it is not the address')} name="user" defaultValue={mail?.user} />
      <SecretField label={t('Password')} name="password" />
      <Button type="submit" class="main" label={t('Send e-mails from here')} />
    </SettingCard>
  )
}

export function StoreStatusCard({ store: { state } }: CardProps) {
  const isClosed = state === 'closed'

  const toggleOpen = async () => {
    if (isClosed) await saveStoreDrafts()
    await saveStoreSettings({ isOpen: isClosed })
  }

  return (
    <Form class="card" onSubmit={toggleOpen}>
      <h2>{isClosed ? t('Open') : t('Close')}</h2>
      <p class="quiet">
        {isClosed
          ? t('Customers can order again at once, or from the hour that you have set.')
          : t('Nobody can begin an order any more. Whoever is paying now still gets his goods.')}
      </p>
      <Button
        type="submit"
        class={isClosed ? 'main' : ''}
        label={isClosed ? t('Open the store') : t('Close the store')}
      />
    </Form>
  )
}

export function EmbedCard() {
  const storeUrl = externalUrl.value ?? baseUrl
  const [name, setName] = useState([...products.value.keys()][0] ?? '')
  return (
    <section class="card">
      <h2>{t('On your own website')}</h2>
      {externalUrl.value === null && <LocalOnlyBanner />}
      <p class="quiet">{t('A link to the store:')}</p>
      <CopyableText text={storeUrl} />
      <label>
        {t('Or a button that leads to the payment of')}
        <select value={name} onChange={event => setName(event.currentTarget.value)}>
          {Array.from(products.value.keys(), name => (
            <option key={name} value={name}>
              {getProductTitle(name)}
            </option>
          ))}
        </select>
      </label>
      <CopyableText text={buildBuyButtonHtml(storeUrl, name)} />
      <p class="note">
        {t('So that your website may ask, start the shop with <code>--cors</code> and the address of the website.')}
      </p>
    </section>
  )
}

function buildBuyButtonHtml(storeUrl: string, name: string): string {
  const escapedName = name.replace(/[&"<]/g, character => `&#${character.charCodeAt(0)};`)
  return `<button data-buy="${escapedName}">${t('Buy')}</button>
<script type="module">for (const button of document.querySelectorAll('[data-buy]')) button.onclick = async () => {
  const body = JSON.stringify({ lines: [{ name: button.dataset.buy, quantity: 1 }], home: '${storeUrl}' })
  const answer = await fetch('${storeUrl}checkout', { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  const { data, error } = await answer.json(); if (data) location.href = data.url; else alert(error.message) }</script>`
}
