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
  /** If this throws an `ApiRequestError`, the form shows the error and keeps its input. */
  onSubmit: (getField: GetFormField) => Promise<unknown>
  shouldKeepValues?: boolean
  /** A key that is unique to this form. If it's set, unsubmitted input is saved and survives a reload. */
  draftKey?: string
  children: ComponentChildren
}

/** Returns the trimmed value of the field with this name. */
export type GetFormField = (name: string) => string

type CheckboxProps = Pick<ComponentProps<'input'>, 'name' | 'checked' | 'defaultChecked' | 'onChange'> & {
  label: string
}

export const Checkbox = ({ label, ...inputProps }: CheckboxProps) => (
  <label class="row">
    <input {...inputProps} type="checkbox" /> {label}
  </label>
)

/** A form that shows API errors and can't be resubmitted while a submission is pending. */
export function Form({ onSubmit, shouldKeepValues = true, draftKey, children, ...rest }: FormProps) {
  const formRef = useRef<HTMLFormElement>(null)
  const { run, isBusy, error } = useAction()
  const storageKey = draftKey && getStorageKey(`typed ${draftKey}`)

  useEffect(() => {
    if (storageKey && formRef.current) restoreDraft(formRef.current, storageKey)
  }, [storageKey])

  const saveDraft = () => {
    if (!storageKey) return
    const entries = [...new FormData(formRef.current ?? undefined)]
    safeSessionStorage.setItem(storageKey, JSON.stringify(entries))
  }

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy) return

    const form = event.currentTarget as HTMLFormElement
    const formData = new FormData(form)
    const succeeded = await run(() => onSubmit(name => String(formData.get(name) ?? '').trim()))
    if (!succeeded) return

    if (!shouldKeepValues) form.reset()
    if (storageKey) safeSessionStorage.removeItem(storageKey)
  }

  return (
    <form {...rest} ref={formRef} onInput={saveDraft} onSubmit={submit} aria-busy={isBusy}>
      {children}
      <ErrorAlert error={error} />
    </form>
  )
}

function restoreDraft(form: HTMLFormElement, storageKey: string): void {
  const entries: [name: string, value: string][] = JSON.parse(safeSessionStorage.getItem(storageKey) || '[]')
  for (const [name, value] of entries) {
    const field = form.elements.namedItem(name) as HTMLInputElement | HTMLSelectElement | null
    if (field === null || field.type === 'checkbox') continue

    field.value = value
    field.dispatchEvent(new InputEvent('input', { bubbles: true }))
  }
}

export function ErrorAlert({ error }: { error: ApiRequestError | null }) {
  if (error === null) return null

  const { short: shortages, prices: priceChanges } = error.details
  const unchangedNote = error.reason === 'CHANGED' ? t('You have changed nothing yet.') : t('Nothing has changed.')
  const outcome = shortages || priceChanges ? t('Nothing was taken from stock.') : unchangedNote
  return (
    <div class="alert" role="alert">
      {getErrorMessages(error).map(message => (
        <b key={message}>{message}</b>
      ))}
      {error.reason !== 'UNREACHABLE' && <span class="quiet">{outcome}</span>}
    </div>
  )
}

/** User-friendly messages for the API's error codes. */
const messagesByReason: Readonly<Record<string, string>> = {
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

/** Explains an API error in one or more sentences. */
export function getErrorMessages(error: ApiRequestError): readonly string[] {
  const { short: shortages = [], prices: priceChanges = [], left: remainingLimit, name = '' } = error.details

  const productMessages = [...shortages.map(describeShortage), ...priceChanges.map(describePriceChange)]
  if (productMessages.length > 0) return productMessages

  if (remainingLimit !== undefined) {
    const values = { left: formatInteger(remainingLimit), product: getProductTitle(name) }
    return [t('This customer may have {left} more of {product}.', values)]
  }

  return [toSentence(describeError(error))]
}

function describeShortage({ name, stock }: { name: string; stock: number }): string {
  const product = getProductTitle(name)
  if (stock === 0) return t('{product}: none left.', { product })
  return t('{product}: only {left} left.', { product, left: formatInteger(stock) })
}

const describePriceChange = ({ name, price }: { name: string; price: number }): string =>
  t('{product} costs {price} now.', { product: getProductTitle(name), price: formatCurrency(price) })

function describeError({ reason, status, message }: ApiRequestError): string {
  // An error that was created in the browser already has a translated message.
  const isLocalError = status === 0
  if (isLocalError) return message

  const fallback =
    status >= 500
      ? t('The shop cannot take this at the moment. Try it again.')
      : t('The shop does not take this: {reason}', { reason: message })
  return messagesByReason[reason] ?? fallback
}

const toSentence = (text: string): string => capitalize(/[.!?]$/.test(text) ? text : `${text}.`)
