import { useLayoutEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { Field } from './fields.tsx'
import { incompleteTime } from './launch-time.ts'

type LaunchTimeFieldProps = Slots<'hint' | 'error'> & { value: string; onValueChange: (text: string) => void }

/** Browsers report a half-typed time as empty, and send no input event for it. This reports it as `incompleteTime`. */
export function LaunchTimeField({ value, onValueChange, hint, error }: LaunchTimeFieldProps) {
  const inputRef = useRef<HTMLInputElement>(null)

  const report = ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const text = input.validity.badInput ? incompleteTime : input.value
    if (text !== value) onValueChange(text)
  }

  // Discarding the changes has to clear the typed half, too.
  useLayoutEffect(() => {
    if (value === '' && inputRef.current) inputRef.current.value = ''
  }, [value])

  return (
    <Field label={t('Launch time')} hint={hint} error={error}>
      <input
        ref={inputRef}
        type="datetime-local"
        aria-invalid={error ? true : undefined}
        value={value === incompleteTime ? '' : value}
        onInput={report}
        onKeyUp={report}
        onBlur={report}
      />
    </Field>
  )
}
