import type { ComponentChildren, ComponentProps } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { ApiRequestError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { getStorageKey, safeSessionStorage } from '../../shared/storage.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { capitalize, formatCurrency, formatInteger } from '../state/format.ts'
import { getProductTitle } from '../state/shop-state.ts'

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
  const storageKey = draftKey && getDraftStorageKey(draftKey)

  // `useEffect` runs only after painting, so it could overwrite what the user has just typed.
  useLayoutEffect(() => {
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
    if (draftKey) discardDraft(draftKey)
  }

  return (
    <form {...rest} ref={formRef} onInput={saveDraft} onSubmit={submit} aria-busy={isBusy}>
      {children}
      <ErrorAlert error={error} />
    </form>
  )
}

const getDraftStorageKey = (draftKey: string): string => getStorageKey(`typed ${draftKey}`)

export const discardDraft = (draftKey: string): void => safeSessionStorage.removeItem(getDraftStorageKey(draftKey))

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
  const unchangedNote = error.reason === 'CHANGED' ? t('Your change wasn’t saved.') : t('Nothing was changed.')
  const outcome = shortages || priceChanges ? t('No stock was taken.') : unchangedNote
  return (
    <div class="alert" role="alert">
      {getErrorMessages(error).map(message => (
        <b key={message}>{message}</b>
      ))}
      {error.reason !== 'UNREACHABLE' && <span>{outcome}</span>}
    </div>
  )
}

/** User-friendly messages for the API's error codes. */
const messagesByReason: Readonly<Record<string, string>> = {
  UNAUTHORIZED: t('You’ve been signed out.'),
  FORBIDDEN: t('You don’t have permission to do this. Ask the owner for access.'),
  PRODUCT_NOT_FOUND: t('This product is no longer for sale.'),
  TOKEN_NOT_FOUND: t('This staff member or integration was removed.'),
  ORDER_NOT_FOUND: t('This order doesn’t exist.'),
  WRONG_STATE: t('This order’s status has changed. Review it and try again.'),
  CHANGED: t('Someone else changed this. Review it and try again.'),
  BODY_TOO_LARGE: t('This is too large to send at once.'),
  PROXY_BODY_LIMIT: t(
    'Your proxy rejected this as too large. Raise its limit to 4 MB. In nginx, set client_max_body_size to 4m.',
  ),
  TOO_MANY_REQUESTS: t('The server is busy. Try again in a moment.'),
}

/** Explains an API error in one or more sentences. */
export function getErrorMessages(error: ApiRequestError): readonly string[] {
  const { short: shortages = [], prices: priceChanges = [], left: remainingLimit, name = '' } = error.details

  const productMessages = [...shortages.map(describeShortage), ...priceChanges.map(describePriceChange)]
  if (productMessages.length > 0) return productMessages

  if (remainingLimit !== undefined) {
    const values = { left: formatInteger(remainingLimit), product: getProductTitle(name) }
    return [t('{product} has a purchase limit. This customer can buy {left} more.', values)]
  }

  return [toSentence(describeError(error))]
}

function describeShortage({ name, stock }: { name: string; stock: number }): string {
  const product = getProductTitle(name)
  if (stock === 0) return t('{product} is sold out.', { product })
  return t('{product}: only {left} left.', { product, left: formatInteger(stock) })
}

const describePriceChange = ({ name, price }: { name: string; price: number }): string =>
  t('{product} now costs {price}.', { product: getProductTitle(name), price: formatCurrency(price) })

function describeError({ reason, status, message }: ApiRequestError): string {
  // An error that was created in the browser already has a translated message.
  const isLocalError = status === 0
  if (isLocalError) return message

  const fallback =
    status >= 500
      ? t('The server can’t do this right now. Try again.')
      : t('The server rejected this: {reason}', { reason: message })
  return messagesByReason[reason] ?? fallback
}

const toSentence = (text: string): string => capitalize(/[.!?]$/.test(text) ? text : `${text}.`)
