import type { ComponentChildren, ComponentProps } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { ApiRequestError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { getStorageKey, safeSessionStorage } from '../../shared/storage.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { capitalize, formatCurrency, formatInteger } from '../format.ts'
import { getProductTitle } from '../shop-state.ts'

interface FormProps {
  class?: string
  /** Sends the typed texts. If it throws a `ApiRequestError`, the form shows the refusal and keeps the texts. */
  onSubmit: (fields: GetFormField) => Promise<unknown>
  shouldKeepValues?: boolean
  /** A storage key that is unique to this form. If given, unsent input is saved under the key and survives a page reload. */
  draftKey?: string
  children: ComponentChildren
}

/** Returns the text of the field with this name, without blanks around it. */
export type GetFormField = (name: string) => string

type ChoiceProps = Pick<ComponentProps<'input'>, 'name' | 'checked' | 'defaultChecked' | 'onChange'> & { label: string }

export const Checkbox = ({ label, ...input }: ChoiceProps) => (
  <label class="choice">
    <input {...input} type="checkbox" /> {label}
  </label>
)

/** A form that cannot be sent again before the last request is answered */
export function Form({ onSubmit, shouldKeepValues = true, draftKey, children, ...rest }: FormProps) {
  const place = useRef<HTMLFormElement>(null)
  const key = draftKey && getStorageKey(`typed ${draftKey}`)
  useEffect(() => {
    for (const [name, text] of JSON.parse((key && safeSessionStorage.getItem(key)) || '[]')) {
      const field = place.current?.elements.namedItem(name) as HTMLInputElement | HTMLSelectElement | null
      if (field === null || field.type === 'checkbox') continue
      field.value = text
      field.dispatchEvent(new InputEvent('input', { bubbles: true }))
    }
  }, [key])

  const { run, isBusy, error: refusal } = useAction()
  const keep = () =>
    key && safeSessionStorage.setItem(key, JSON.stringify([...new FormData(place.current ?? undefined)]))

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy) return

    const form = event.currentTarget as HTMLFormElement
    const data = new FormData(form)
    const isDone = await run(() => onSubmit(name => String(data.get(name) ?? '').trim()))
    if (isDone && !shouldKeepValues) form.reset()
    if (isDone && key) safeSessionStorage.removeItem(key)
  }

  return (
    <form {...rest} ref={place} onInput={keep} onSubmit={submit} aria-busy={isBusy}>
      {children}
      <ErrorAlert error={refusal} />
    </form>
  )
}

export function ErrorAlert({ error }: { error: ApiRequestError | null }) {
  if (error === null) return null

  const { short, prices } = error.details
  const unchanged = error.reason === 'CHANGED' ? t('You have changed nothing yet.') : t('Nothing has changed.')
  const outcome = short || prices ? t('Nothing was taken from stock.') : unchanged
  return (
    <div class="refused" role="alert">
      {getErrorMessages(error).map(reason => (
        <b key={reason}>{reason}</b>
      ))}
      {error.reason !== 'UNREACHABLE' && <span class="quiet">{outcome}</span>}
    </div>
  )
}

/** User-friendly messages for the API's error codes */
const words: Readonly<Record<string, string>> = {
  UNAUTHORIZED: t('You are signed out.'),
  FORBIDDEN: t('You may not do this. Ask the owner.'),
  PRODUCT_NOT_FOUND: t('This product is not on sale any more.'),
  TOKEN_NOT_FOUND: t('This name has been removed.'),
  ORDER_NOT_FOUND: t('There is no such order.'),
  WRONG_STATE: t('The order has another state by now. Look at it again.'),
  CHANGED: t('Somebody has changed this since you opened it. Look at it again.'),
  BODY_TOO_LARGE: t('This is too much at once.'),
  TOO_MANY_REQUESTS: t('Too much was asked at once. Try it again in a moment.'),
}

export function getErrorMessages({ reason, status, message, details }: ApiRequestError): readonly string[] {
  const { short = [], prices = [], left, name = '' } = details
  const reasons = [
    ...short.map(({ name, stock }) =>
      stock === 0
        ? t('{product}: none left.', { product: getProductTitle(name) })
        : t('{product}: only {left} left.', { product: getProductTitle(name), left: formatInteger(stock) }),
    ),
    ...prices.map(({ name, price }) =>
      t('{product} costs {price} now.', { product: getProductTitle(name), price: formatCurrency(price) }),
    ),
  ]
  if (reasons.length > 0) return reasons
  if (left !== undefined) {
    return [
      t('This customer may have {left} more of {product}.', {
        left: formatInteger(left),
        product: getProductTitle(name),
      }),
    ]
  }

  const other =
    status >= 500
      ? t('The shop cannot take this at the moment. Try it again.')
      : t('The shop does not take this: {reason}', { reason: message })
  const told = status === 0 ? message : (words[reason] ?? other)

  return [`${capitalize(told)}${/[.!?]$/.test(told) ? '' : '.'}`]
}
