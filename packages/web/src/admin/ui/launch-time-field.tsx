import { useLayoutEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { Field } from './fields.tsx'
import { incompleteTime, isRepeatedTime, launchTimeZone } from './launch-time.ts'

type LaunchTimeFieldProps = Slots<'hint' | 'error'> & { value: string; onValueChange: (text: string) => void }

const repeatedTimeHint = t('The clocks go back that day, so this time occurs twice. Entering it chooses the first.')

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
    <Field
      label={t('Launch time ({zone})', { zone: launchTimeZone.value })}
      hint={isRepeatedTime(value) ? repeatedTimeHint : hint}
      error={error}
    >
      <input
        ref={inputRef}
        type="datetime-local"
        aria-invalid={error ? true : undefined}
        value={value === incompleteTime ? '' : value}
        onInput={report}
        // After Enter submits another section, its release lands in this new, empty field, and would clear the error.
        onKeyUp={event => event.key !== 'Enter' && report(event)}
        onBlur={report}
      />
    </Field>
  )
}
