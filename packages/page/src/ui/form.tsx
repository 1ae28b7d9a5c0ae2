import type { ComponentChildren, ComponentProps } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { ShopRefusal } from '../api.ts'
import { titleOf } from '../live.ts'
import { say } from '../say.ts'
import { ofTab, storageKeyOf } from '../storage.ts'
import { capital, count, money } from '../words.ts'
import { useAction } from './requests.ts'

interface FormProps {
  class?: string
  /** Sends the typed texts. If it throws a `ShopRefusal`, the form shows the refusal and keeps the texts. */
  onSend: (fields: Fields) => Promise<unknown>
  isKept?: boolean
  /** A storage key that is unique to this form. If given, unsent input is saved under the key and survives a page reload. */
  about?: string
  children: ComponentChildren
}

/** Returns the text of the field with this name, without blanks around it. */
export type Fields = (name: string) => string

type ChoiceProps = Pick<ComponentProps<'input'>, 'name' | 'checked' | 'defaultChecked' | 'onChange'> & { label: string }

export const Choice = ({ label, ...input }: ChoiceProps) => (
  <label class="choice">
    <input {...input} type="checkbox" /> {label}
  </label>
)

/** A form that cannot be sent again before the last request is answered */
export function Form({ onSend, isKept = true, about, children, ...rest }: FormProps) {
  const place = useRef<HTMLFormElement>(null)
  const key = about && storageKeyOf(`typed ${about}`)
  useEffect(() => {
    for (const [name, text] of JSON.parse((key && ofTab.getItem(key)) || '[]')) {
      const field = place.current?.elements.namedItem(name) as HTMLInputElement | HTMLSelectElement | null
      if (field === null || field.type === 'checkbox') continue
      field.value = text
      field.dispatchEvent(new InputEvent('input', { bubbles: true }))
    }
  }, [key])

  const { run, isBusy, refusal } = useAction()
  const keep = () => key && ofTab.setItem(key, JSON.stringify([...new FormData(place.current ?? undefined)]))

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy) return

    const form = event.currentTarget as HTMLFormElement
    const data = new FormData(form)
    const isDone = await run(() => onSend(name => String(data.get(name) ?? '').trim()))
    if (isDone && !isKept) form.reset()
    if (isDone && key) ofTab.removeItem(key)
  }

  return (
    <form {...rest} ref={place} onInput={keep} onSubmit={submit} aria-busy={isBusy}>
      {children}
      <RefusalNote refusal={refusal} />
    </form>
  )
}

export function RefusalNote({ refusal }: { refusal: ShopRefusal | null }) {
  if (refusal === null) return null

  const { short, prices } = refusal.details
  const unchanged = refusal.reason === 'CHANGED' ? say('You have changed nothing yet.') : say('Nothing has changed.')
  const outcome = short || prices ? say('Nothing was taken from stock.') : unchanged
  return (
    <div class="refused" role="alert">
      {reasonsOf(refusal).map(reason => (
        <b key={reason}>{reason}</b>
      ))}
      {refusal.reason !== 'UNREACHABLE' && <span class="quiet">{outcome}</span>}
    </div>
  )
}

/** User-friendly messages for the API's error codes */
const words: Readonly<Record<string, string>> = {
  UNAUTHORIZED: say('You are signed out.'),
  FORBIDDEN: say('You may not do this. Ask the owner.'),
  PRODUCT_NOT_FOUND: say('This product is not on sale any more.'),
  TOKEN_NOT_FOUND: say('This name has been removed.'),
  ORDER_NOT_FOUND: say('There is no such order.'),
  WRONG_STATE: say('The order has another state by now. Look at it again.'),
  CHANGED: say('Somebody has changed this since you opened it. Look at it again.'),
  BODY_TOO_LARGE: say('This is too much at once.'),
  TOO_MANY_REQUESTS: say('Too much was asked at once. Try it again in a moment.'),
}

export function reasonsOf({ reason, status, message, details }: ShopRefusal): readonly string[] {
  const { short = [], prices = [], left, name = '' } = details
  const reasons = [
    ...short.map(({ name, stock }) =>
      stock === 0
        ? say('{product}: none left.', { product: titleOf(name) })
        : say('{product}: only {left} left.', { product: titleOf(name), left: count(stock) }),
    ),
    ...prices.map(({ name, price }) =>
      say('{product} costs {price} now.', { product: titleOf(name), price: money(price) }),
    ),
  ]
  if (reasons.length > 0) return reasons
  if (left !== undefined) {
    return [say('This customer may have {left} more of {product}.', { left: count(left), product: titleOf(name) })]
  }

  const other =
    status >= 500
      ? say('The shop cannot take this at the moment. Try it again.')
      : say('The shop does not take this: {reason}', { reason: message })
  const told = status === 0 ? message : (words[reason] ?? other)

  return [`${capital(told)}${/[.!?]$/.test(told) ? '' : '.'}`]
}
