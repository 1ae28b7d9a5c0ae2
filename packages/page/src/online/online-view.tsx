import { useEffect, useState } from 'preact/hooks'
import { outerUrl } from '../live.ts'
import { typedPrice } from '../products/edits.tsx'
import { dateLanguage, say } from '../say.ts'
import { Choice, Form } from '../ui/form.tsx'
import { Button, Input, TextField, Top } from '../ui/parts.tsx'
import { countriesIn, readCountries } from './countries.ts'
import { Closing, Mails, Money, OldShop, Website } from './online-cards.tsx'
import type { OwnersStore, Page, Way } from './store.ts'
import { drafts, filled, followStore, isFilled, labels, saveDrafts, store, type, typedNow } from './store.ts'

export function OnlineView() {
  useEffect(followStore, [])
  const there = store.value
  if (there === null) return <Top head={say('Looking at the store…')} />

  return (
    <>
      <Top {...headOf(there)} />
      <div class="split online">
        <Fields there={there} />
        <aside>
          {there.isCopy && <OldShop />}
          <Money store={there} />
          {there.stripe && (
            <>
              <Mails store={there} />
              <Closing store={there} />
              <Website />
            </>
          )}
        </aside>
      </div>
    </>
  )
}

/** Formats the online store's launch date in the browser's time zone, because the owner entered it in that zone. */
const launchFormat = new Intl.DateTimeFormat(dateLanguage, { dateStyle: 'full', timeStyle: 'short' })

function headOf({ state, opens, stripe, isTest }: OwnersStore): { head: string; why: string } {
  const test = isTest ? say('This is a test: nobody pays. Type the real key to sell.') : ''
  const host = outerUrl.value?.replace(/^https?:\/\/|\/$/g, '') ?? say('this computer')
  const time = launchFormat.format(new Date(opens ?? 0))
  return {
    none: { head: say('Sell online.'), why: say('Fill this in, and customers can order and pay.') },
    closed: { head: say('The store is closed.'), why: say('Customers see it, and nobody can order.') },
    soon: { head: say('The store opens on {time}.', { time }), why: test },
    open: { head: say('Customers can buy at {host}.', { host }), why: test },
    down: { head: say('Customers cannot pay right now.'), why: stripe?.trouble ?? say('Stripe does not answer.') },
  }[state]
}

function Fields({ there }: { there: OwnersStore }) {
  const [isSaved, setSaved] = useState(false)
  const typed = typedNow(there)
  const isChanged = Object.keys(drafts.value).length > 0
  const save = () => saveDrafts().then(() => setSaved(true))

  const undo = () => {
    drafts.value = {}
  }

  const field = (name: 'name' | 'text' | 'payMinutes' | 'currency', maxLength: number) => (
    <TextField label={labels[name]} value={typed[name]} onText={text => type(name, text)} maxLength={maxLength} />
  )

  return (
    <Form onSend={save}>
      {field('name', 100)}
      {field('text', 500)}
      <fieldset>
        <legend>{labels.delivery}</legend>
        {[...typed.delivery, noWay].map((way, at, all) => (
          <Delivery key={at} way={way} onType={way => type('delivery', filled(all.with(at, way)))} />
        ))}
      </fieldset>
      <fieldset>
        <legend>{labels.pages}</legend>
        {[...typed.pages, noPage].map((page, at, all) => (
          <Text
            key={at}
            page={page}
            usual={usualPages[at]}
            onType={page => type('pages', filled(all.with(at, page)))}
          />
        ))}
      </fieldset>
      <div class="told">
        <TextField
          label={labels.opens}
          type="datetime-local"
          value={typed.opens}
          onText={text => type('opens', text)}
        />
        {field('payMinutes', 2)}
        {there.currency === '' && field('currency', 3)}
      </div>
      <Choice label={labels.hasVAT} checked={typed.hasVAT} onChange={() => type('hasVAT', !typed.hasVAT)} />
      {isChanged ? (
        <div class="row next">
          <Button type="submit" class={there.stripe ? 'main' : ''} label={say('Save')} />
          <Button onClick={undo} label={say('Undo')} />
        </div>
      ) : (
        <p class="safe" role="status">
          {isSaved && say('Saved.')}
        </p>
      )}
    </Form>
  )
}

const noWay: Way = { title: '', countries: '', text: '', price: '' }

/** The form fields for one delivery method. Below them are the recognized countries, or an error. */
function Delivery({ way, onType }: { way: Way; onType: (way: Way) => void }) {
  const field = (name: keyof Way, label: string, placeholder: string) => (
    <TextField
      label={label}
      placeholder={placeholder}
      value={way[name]}
      onText={text => onType({ ...way, [name]: text })}
    />
  )

  return (
    <div class="way">
      {field('title', say('What customers choose'), say('such as: To Germany'))}
      {field('countries', say('Countries'), say('none: pick up'))}
      {field('text', say('Takes'), say('2 to 3 days'))}
      {field('price', say('Price'), say('free'))}
      <small role="status">{isFilled(way) && wordsFor(way)}</small>
    </div>
  )
}

function wordsFor({ countries, price }: Way): string {
  const { codes, unknown } = readCountries(countries)
  if (unknown !== undefined) return `${say('“{unknown}” is no country that Stripe knows', { unknown })}.`

  const cost = typedPrice(price)
  if (price !== '' && typeof cost === 'string') return cost
  if (codes.length === 0) return say('Customers pick it up: they give no address.')

  const names = countriesIn(codes)
  return names === countries ? '' : say('Customers give an address in: {names}.', { names })
}

const noPage: Page = { title: '', text: '' }
const usualPages = [say('Imprint'), say('Terms'), say('Privacy'), say('Right to withdraw')]

const Text = ({ page, usual = '', onType }: { page: Page; usual?: string; onType: (page: Page) => void }) => (
  <div class="page">
    <Input
      aria-label={say('Name of the page')}
      placeholder={usual}
      maxLength={100}
      value={page.title}
      onText={title => onType({ ...page, title })}
    />
    <textarea
      aria-label={say('Text of {page}', { page: page.title || usual })}
      maxLength={50_000}
      value={page.text}
      onInput={({ currentTarget: { value: text } }) => onType({ title: page.title || usual, text })}
    />
  </div>
)
