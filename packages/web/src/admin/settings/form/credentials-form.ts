import type { Signal } from '@preact/signals'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import type { FieldErrors } from './form-values.ts'

interface CredentialsFormOptions<Draft> {
  /** The unsaved input, or null if there is none. */
  readonly input: Signal<Draft | null>
  /** What the form shows until the first edit. */
  readonly initial: Draft
  /** Resolves with the errors to show, which are empty after a successful save. */
  readonly save: (draft: Draft) => Promise<FieldErrors>
  readonly onClose: () => void
}

/** For a page that isn't a secure context, which means that it came over plain HTTP from another computer. */
export const unsafeSecretMessage = t(
  'This can’t be sent without HTTPS, because others on the network could read it. Give the shop a domain with HTTPS first. For the steps, see docs/operations/https.md in Bazaar’s repository or installed package.',
)

/** The state of a form whose credentials the server tries out before it saves them. */
export function useCredentialsForm<Draft>({ input, initial, save, onClose }: CredentialsFormOptions<Draft>) {
  const draft = input.value ?? initial
  const [errors, setErrors] = useState<FieldErrors>({})
  const { run, isBusy, error } = useAction()

  const update = (change: Partial<Draft>) => {
    input.value = { ...draft, ...change }
    setErrors({})
  }

  const close = () => {
    input.value = null
    onClose()
  }

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    if (isBusy) return

    await run(async () => {
      const found = await save(draft)
      setErrors(found)
      if (Object.keys(found).length === 0) close()
      else requestAnimationFrame(() => form.querySelector<HTMLElement>('[aria-invalid]')?.focus())
    })
  }

  return { draft, errors, error, isBusy, update, close, submit }
}
