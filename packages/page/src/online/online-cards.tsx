import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Copy, OnlyHere } from '../access/access-panels.tsx'
import { ShopRefusal } from '../api.ts'
import { outerUrl, ownUrl, products, titleOf } from '../live.ts'
import { say } from '../say.ts'
import { type Fields, Form } from '../ui/form.tsx'
import { Button, type Contents, TextField } from '../ui/parts.tsx'
import { dayOfShop, shortDay } from '../words.ts'
import { change, type OwnersStore, saveDrafts, typedNow } from './store.ts'

type Card = { store: OwnersStore }

/** A field for a password or key. The text is hidden, and the browser neither stores it nor checks its spelling. */
const Secret = (field: { label: string; name: string; placeholder?: string; pattern?: string }) => (
  <TextField class="secret" spellcheck={false} required {...field} />
)

interface SettingProps extends Contents<'head' | 'now' | 'children'> {
  trouble: string | null | undefined
  /** The form collapses once the setting is saved. This is the label of the button that reopens it. */
  again: string
  onSend: (field: Fields) => Promise<void>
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
        <Form onSend={field => onSend(field).then(() => setOpen(false))}>{children}</Form>
      )}
    </section>
  )
}

export function Money({ store }: Card) {
  const { stripe } = store
  const given = { account: stripe?.account ?? 'Stripe', day: shortDay(dayOfShop(stripe?.since ?? null)) }

  const send = async (field: Fields) => {
    const { name, delivery, currency } = typedNow(store)
    if (name === '') throw new ShopRefusal('INVALID', say('the store needs a name'))
    if (delivery.length === 0) throw new ShopRefusal('INVALID', say('first say how customers get their goods'))
    if (currency === '') throw new ShopRefusal('INVALID', say('the store needs a currency, such as EUR'))

    await saveDrafts()
    await change({ key: field('key') }, why => say('Stripe refuses this key: {why}', { why }))
  }

  const now = say(
    'Stripe takes the payments: account <b>{account}</b>. The key was typed here ({day}). Nobody can read it.',
    given,
  )

  return (
    <Setting
      head={say('Money')}
      now={stripe && now}
      trouble={stripe?.trouble}
      again={say('Type another key')}
      onSend={send}
    >
      <p>
        {say(
          'Stripe takes the payments for you. Make an account there, and copy the secret key from its <a>list of keys</a>.',
          {
            a: linkToKeys,
          },
        )}
      </p>
      <Secret label={say('Secret key')} name="key" placeholder="sk_live_…" pattern="\s*[sr]k_\w+\s*" />
      <p class="note">
        {say('To try everything, take the test key, sk_test_…: nobody pays, and 4242 4242 4242 4242 is a card.')}
      </p>
      <Button type="submit" class="main" label={stripe ? say('Use this key') : say('Open the store')} />
    </Setting>
  )
}

const linkToKeys = (words: ComponentChildren) => (
  <a href="https://dashboard.stripe.com/apikeys" target="_blank" rel="noreferrer">
    {words}
  </a>
)

export function Mails({ store: { mail } }: Card) {
  const send = (field: Fields) => {
    const [from, port] = [field('from'), Number(field('port'))]
    const account = { from, host: field('host'), port, user: field('user') || from, password: field('password') }
    return change({ mail: account }, why => say('The mail server refuses this: {why}', { why }))
  }

  const now = mail && say('Confirmations go out from <b>{from}</b>.', { from: mail.from })
  return (
    <Setting head={say('E-mails')} now={now} trouble={mail?.trouble} again={say('Change')} onSend={send}>
      {!mail && (
        <p>
          {say('Customers get no confirmation yet, and in Europe the law wants one. Name the account that sends it.')}
        </p>
      )}
      <TextField label={say('E-mail address')} name="from" type="email" defaultValue={mail?.from} required />
      <TextField label={say('Server for outgoing mail (SMTP)')} name="host" defaultValue={mail?.host} required />
      <TextField label={say('Port')} name="port" inputMode="numeric" defaultValue={mail?.port ?? 587} />
      <TextField label={say('User, if it is not the address')} name="user" defaultValue={mail?.user} />
      <Secret label={say('Password')} name="password" />
      <Button type="submit" class="main" label={say('Send e-mails from here')} />
    </Setting>
  )
}

export function Closing({ store: { state } }: Card) {
  const isClosed = state === 'closed'

  const turn = async () => {
    if (isClosed) await saveDrafts()
    await change({ isOpen: isClosed })
  }

  return (
    <Form class="card" onSend={turn}>
      <h2>{isClosed ? say('Open') : say('Close')}</h2>
      <p class="quiet">
        {isClosed
          ? say('Customers can order again at once, or from the hour that you have set.')
          : say('Nobody can begin an order any more. Whoever is paying now still gets his goods.')}
      </p>
      <Button
        type="submit"
        class={isClosed ? 'main' : ''}
        label={isClosed ? say('Open the store') : say('Close the store')}
      />
    </Form>
  )
}

/**
 * After a restore from a backup, the original shop may still run. To avoid double refunds, this copy does not refund
 * the original's orders until the owner confirms in this form that the original has stopped.
 */
export const OldShop = () => (
  <Form class="card" onSend={() => change({ oldIsGone: true })}>
    <h2>{say('This shop is a copy. Is the old one gone?')}</h2>
    <p class="quiet">{say('Until you say so, this shop gives back no money that the old one took.')}</p>
    <Button type="submit" class="main" label={say('The old one is gone')} />
  </Form>
)

export function Website() {
  const address = outerUrl.value ?? ownUrl
  const [name, setName] = useState([...products.value.keys()][0] ?? '')
  return (
    <section class="card">
      <h2>{say('On your own website')}</h2>
      {outerUrl.value === null && <OnlyHere />}
      <p class="quiet">{say('A link to the store:')}</p>
      <Copy text={address} />
      <label>
        {say('Or a button that leads to the payment of')}
        <select value={name} onChange={event => setName(event.currentTarget.value)}>
          {Array.from(products.value.keys(), name => (
            <option key={name} value={name}>
              {titleOf(name)}
            </option>
          ))}
        </select>
      </label>
      <Copy text={buttonFor(address, name)} />
      <p class="note">
        {say('So that your website may ask, start the shop with <code>--cors</code> and the address of the website.')}
      </p>
    </section>
  )
}

function buttonFor(address: string, name: string): string {
  const safe = name.replace(/[&"<]/g, sign => `&#${sign.charCodeAt(0)};`)
  return `<button data-buy="${safe}">${say('Buy')}</button>
<script type="module">for (const button of document.querySelectorAll('[data-buy]')) button.onclick = async () => {
  const body = JSON.stringify({ lines: [{ name: button.dataset.buy, quantity: 1 }], home: '${address}' })
  const answer = await fetch('${address}checkout', { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  const { data, error } = await answer.json(); if (data) location.href = data.url; else alert(error.message) }</script>`
}
