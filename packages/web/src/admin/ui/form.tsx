import type { ComponentChildren, ComponentProps } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { ApiRequestError } from '../../shared/api.ts'
import { safeSessionStorage } from '../../shared/storage.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { describeOutcome, getErrorMessages } from './error-messages.ts'
import { discardDraft, getDraftStorageKey, restoreDraft } from './form-drafts.ts'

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

type CheckboxProps = Pick<ComponentProps<'input'>, 'name' | 'checked' | 'defaultChecked' | 'disabled' | 'onChange'> & {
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

export function ErrorAlert({ error }: { error: ApiRequestError | null }) {
  if (error === null) return null

  const outcome = describeOutcome(error)
  return (
    <div class="alert" role="alert">
      {getErrorMessages(error).map(message => (
        <b key={message}>{message}</b>
      ))}
      {outcome !== null && <span>{outcome}</span>}
    </div>
  )
}
