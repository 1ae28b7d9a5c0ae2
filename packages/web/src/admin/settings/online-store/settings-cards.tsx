import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { ApiRequestError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { Button, type Slots, TextField } from '../../../shared/ui/components.tsx'
import { formatShortDate, toShopDate } from '../../format.ts'
import { baseUrl, externalUrl, getProductTitle, products } from '../../shop-state.ts'
import { Form, type GetFormField } from '../../ui/form.tsx'
import { CopyableText, LocalOnlyBanner } from '../staff/staff-panels.tsx'
import { getStoreFormValues, type StoreSettingsResponse, saveStoreDrafts, saveStoreSettings } from './store-settings.ts'

type Card = { store: StoreSettingsResponse }

/** A field for a password or key. The text is hidden, and the browser neither stores it nor checks its spelling. */
const Secret = (field: { label: string; name: string; placeholder?: string; pattern?: string }) => (
  <TextField class="secret" spellcheck={false} required {...field} />
)

interface SettingProps extends Slots<'head' | 'now' | 'children'> {
  trouble: string | null | undefined
  /** The form collapses once the setting is saved. This is the label of the button that reopens it. */
  again: string
  onSend: (field: GetFormField) => Promise<void>
}

/** Shows a setting of the store. Once it is set, the form is hidden until the user wants to change it. */
function Setting({ head, now, trouble, again, onSend, children }: SettingProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <section class="card">
      <h2>{head}</h2>
      {now && <p>{now}</p>}
      {trouble && <p class="refused">{trouble}</p>}
      {now && !isOpen ? (
        <Button onClick={() => setOpen(true)} label={again} />
      ) : (
        <Form onSubmit={field => onSend(field).then(() => setOpen(false))}>{children}</Form>
      )}
    </section>
  )
}

export function PaymentsCard({ store }: Card) {
  const { stripe } = store
  const given = { account: stripe?.account ?? 'Stripe', day: formatShortDate(toShopDate(stripe?.since ?? null)) }

  const send = async (field: GetFormField) => {
    const { name, delivery, currency } = getStoreFormValues(store)
    if (name === '') throw new ApiRequestError('INVALID', t('the store needs a name'))
    if (delivery.length === 0) throw new ApiRequestError('INVALID', t('first say how customers get their goods'))
    if (currency === '') throw new ApiRequestError('INVALID', t('the store needs a currency, such as EUR'))

    await saveStoreDrafts()
    await saveStoreSettings({ key: field('key') }, why => t('Stripe refuses this key: {why}', { why }))
  }

  const now = t(
    'Stripe takes the payments: account <b>{account}</b>. The key was typed here ({day}). Nobody can read it.',
    given,
  )

  return (
    <Setting
      head={t('Money')}
      now={stripe && now}
      trouble={stripe?.trouble}
      again={t('Type another key')}
      onSend={send}
    >
      <p>
        {t(
          'Stripe takes the payments for you. Make an account there, and copy the secret key from its <a>list of keys</a>.',
          {
            a: linkToKeys,
          },
        )}
      </p>
      <Secret label={t('Secret key')} name="key" placeholder="sk_live_…" pattern="\s*[sr]k_\w+\s*" />
      <p class="note">
        {t('To try everything, take the test key, sk_test_…: nobody pays, and 4242 4242 4242 4242 is a card.')}
      </p>
      <Button type="submit" class="main" label={stripe ? t('Use this key') : t('Open the store')} />
    </Setting>
  )
}

const linkToKeys = (words: ComponentChildren) => (
  <a href="https://dashboard.stripe.com/apikeys" target="_blank" rel="noreferrer">
    {words}
  </a>
)

export function EmailCard({ store: { mail } }: Card) {
  const send = (field: GetFormField) => {
    const [from, port] = [field('from'), Number(field('port'))]
    const account = { from, host: field('host'), port, user: field('user') || from, password: field('password') }
    return saveStoreSettings({ mail: account }, why => t('The mail server refuses this: {why}', { why }))
  }

  const now = mail && t('Confirmations go out from <b>{from}</b>.', { from: mail.from })
  return (
    <Setting head={t('E-mails')} now={now} trouble={mail?.trouble} again={t('Change')} onSend={send}>
      {!mail && (
        <p>
          {t('Customers get no confirmation yet, and in Europe the law wants one. Name the account that sends it.')}
        </p>
      )}
      <TextField label={t('E-mail address')} name="from" type="email" defaultValue={mail?.from} required />
      <TextField label={t('Server for outgoing mail (SMTP)')} name="host" defaultValue={mail?.host} required />
      <TextField label={t('Port')} name="port" inputMode="numeric" defaultValue={mail?.port ?? 587} />
      <TextField label={t('User, if it is not the address')} name="user" defaultValue={mail?.user} />
      <Secret label={t('Password')} name="password" />
      <Button type="submit" class="main" label={t('Send e-mails from here')} />
    </Setting>
  )
}

export function StoreStatusCard({ store: { state } }: Card) {
  const isClosed = state === 'closed'

  const turn = async () => {
    if (isClosed) await saveStoreDrafts()
    await saveStoreSettings({ isOpen: isClosed })
  }

  return (
    <Form class="card" onSubmit={turn}>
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

/**
 * After a restore from a backup, the original shop may still run. To avoid double refunds, this copy does not refund
 * the original's orders until the owner confirms in this form that the original has stopped.
 */
export const RestoredShopCard = () => (
  <Form class="card" onSubmit={() => saveStoreSettings({ oldIsGone: true })}>
    <h2>{t('This shop is a copy. Is the old one gone?')}</h2>
    <p class="quiet">{t('Until you say so, this shop gives back no money that the old one took.')}</p>
    <Button type="submit" class="main" label={t('The old one is gone')} />
  </Form>
)

export function EmbedCard() {
  const address = externalUrl.value ?? baseUrl
  const [name, setName] = useState([...products.value.keys()][0] ?? '')
  return (
    <section class="card">
      <h2>{t('On your own website')}</h2>
      {externalUrl.value === null && <LocalOnlyBanner />}
      <p class="quiet">{t('A link to the store:')}</p>
      <CopyableText text={address} />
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
      <CopyableText text={buttonFor(address, name)} />
      <p class="note">
        {t('So that your website may ask, start the shop with <code>--cors</code> and the address of the website.')}
      </p>
    </section>
  )
}

function buttonFor(address: string, name: string): string {
  const safe = name.replace(/[&"<]/g, sign => `&#${sign.charCodeAt(0)};`)
  return `<button data-buy="${safe}">${t('Buy')}</button>
<script type="module">for (const button of document.querySelectorAll('[data-buy]')) button.onclick = async () => {
  const body = JSON.stringify({ lines: [{ name: button.dataset.buy, quantity: 1 }], home: '${address}' })
  const answer = await fetch('${address}checkout', { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  const { data, error } = await answer.json(); if (data) location.href = data.url; else alert(error.message) }</script>`
}
